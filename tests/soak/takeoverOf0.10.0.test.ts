import { PROGRAM } from "../e2e/harness/releasedProgram";
import { testTakeoverOf } from "./harness/takeover";

testTakeoverOf("0.10.0", [...PROGRAM, "client"]);
