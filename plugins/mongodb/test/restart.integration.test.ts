import { testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import { lockServer } from "../../../scripts/testing/server-control.ts";
import plugin from "../src/index.ts";
import { SPARE_URL, testDatabase, uniqueName } from "./servers.ts";

const spare = lockServer("mongodb-spare");
const db = testDatabase(SPARE_URL);

function target() {
  const output = { url: SPARE_URL, database: db.databaseName, collection: uniqueName() };
  return { input: { ...output, consume: "delete", lock_timeout_ms: 5000 }, output };
}

testConnector(
  { describe, it },
  {
    plugin,
    endpoint: "mongodb",
    config: target(),
    subset: "restart",
    fixture: {
      fresh: async () => target(),
      ...spare,
    },
  },
);
