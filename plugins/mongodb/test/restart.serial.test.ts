import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import plugin from "../src/index.ts";
import { SPARE_URL, testDatabase, uniqueName } from "./servers.ts";

const db = await testDatabase(SPARE_URL);

async function services(...verbs: string[]): Promise<void> {
  const script = fileURLToPath(new URL("../../../scripts/services", import.meta.url));
  for (const verb of verbs) await promisify(execFile)(script, [verb, "mongodb-spare"]);
}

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
      restart: () => services("restart"),
      kill: () => services("kill", "up"),
    },
  },
);
