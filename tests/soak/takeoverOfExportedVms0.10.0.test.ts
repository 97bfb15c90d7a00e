import { testExportedVmsOf } from "./harness/exportedVms";

testExportedVmsOf("0.10.0", "connection");
