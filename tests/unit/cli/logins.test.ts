import { testLogins } from "../../cannedGoogle/logins";

// `init` pauses while a change propagates.
jest.mock("../../../cli/clock", () => require("../../fakeClock"));

testLogins("quick");
