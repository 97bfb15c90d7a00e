import { testLogins } from "../../cannedGoogle/logins";

// `init` pauses while a change propagates.
jest.mock("node:timers/promises", () => ({ setTimeout: async () => undefined }));

testLogins("quick");
