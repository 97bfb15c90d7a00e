import { testLogins } from "../../cannedGoogle/logins.ts";

// `init` pauses while a change propagates.
jest.mock("../../../cli/clock", () => require("../../fakeClock.ts"));

testLogins("quick");
