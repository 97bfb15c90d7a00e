import { asksForProviders } from "../../../lab/commands/shared/providers.ts";
import { pluginKinds } from "../../../lab/commands/shared/toolchain.ts";
import { needs } from "../../needs.ts";

/**
 * `describe` for tests that use OS Login. Google's provider impersonates an account through a fixed Google address,
 * which the lab cannot reach, so these tests are skipped unless the stand-in is in use.
 */
export const describeWithOsLogin = needs({
  what: "the stand-in for the gcp plugin, because Google's provider impersonates an account only through Google",
  isMet: () =>
    !asksForProviders() && !pluginKinds().some(({ name, kind }) => name === "gcp" && kind === "official"),
}).describe;
