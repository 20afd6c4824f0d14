import { testConnector, testStateStore } from "@mqb/testkit";
import { describe, it } from "vitest";
import { storeServer } from "../../../packages/sql/test/fixtures.ts";
import plugin from "../src/index.ts";
import { connectorOn, INVALID_CONFIGS, kinds } from "./connectors.ts";
import { freshDatabase, SERVER } from "./server.ts";

for (const [i, kind] of kinds.entries()) {
  // The queue and the cursor are the implementations; the other kinds are variants of the cursor.
  const isFull = i < 2 || process.env["MQB_TEST_NIGHTLY"] === "1";
  const named = (title: string, body: () => void) => describe(`${title}, ${kind.name}`, body);
  testConnector(
    { describe: named, it },
    { ...connectorOn(SERVER, kind, { invalidConfigs: INVALID_CONFIGS }), ...(!isFull && { subset: "smoke" }) },
  );
}

testStateStore(
  { describe, it },
  {
    plugin,
    scheme: "mysql",
    ...storeServer(SERVER),
    async fresh() {
      const database = await freshDatabase();
      return { url: database.url, cleanup: () => database.drop() };
    },
  },
);
