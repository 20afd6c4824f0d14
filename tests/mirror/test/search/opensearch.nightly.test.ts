import { testBulkEngine } from "./bulk-suite.ts";
import { bulkEngine } from "./engines.ts";
import { testEngine } from "./suite.ts";

const opensearch = bulkEngine("opensearch");

testEngine(opensearch, { hasIdField: false });
testBulkEngine(opensearch);
