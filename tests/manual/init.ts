import { memberOf } from "../cannedGoogle/cloud.ts";
import { CannedGoogle } from "../cannedGoogle/google.ts";
import { Laptop } from "../cannedGoogle/laptop.ts";
import { INIT, PROJECT, YOU } from "../cannedGoogle/newUser.ts";

/** What the Owner of a new project reads before the last confirmation: the checks, and what will be created. */
export async function initQuestion(): Promise<string> {
  const google = await new CannedGoogle().start();
  const laptop = await new Laptop(google).start("quick");
  try {
    google.grant(google.addProject(PROJECT).name, memberOf(YOU), "roles/owner");
    laptop.logIn(YOU);
    const output = await laptop.must(`${INIT} --region us-west1`);
    const [checks, actions] = output.slice(output.indexOf("Checking the rest")).split("\n\n");
    // The canned checksum is made up, so the manual must not show it.
    return `${checks}\n\n${actions}`.replace(/(etcdVersion=\S+).*/, "$1 …");
  } finally {
    laptop.stop();
    google.stop();
  }
}
