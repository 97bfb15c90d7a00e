import { testExportedVmsOf } from "./harness/exportedVms";

testExportedVmsOf("0.11.0", "phaseConnection");
