import { testConnector, testStateStore } from "@mqb/testkit";
import { describe, it } from "vitest";
import { storeServer } from "../../../packages/sql/test/fixtures.ts";
import plugin from "../src/index.ts";
import { connectorOn, kinds } from "./connectors.ts";
import { freshDatabase, SERVER } from "./server.ts";

/** The nightly run has the full suite for the variants of which CI runs a subset. */
const IS_NIGHTLY = Boolean(process.env["MQB_TEST_NIGHTLY"]);

for (const [i, kind] of kinds.entries()) {
  // The queue and the cursor are the implementations; the other kinds are variants of the cursor.
  const isVariant = i >= 2;
  if (IS_NIGHTLY && !isVariant) continue;

  const named = { describe: (title: string, body: () => void) => describe(`${title}, ${kind.name}`, body), it };
  testConnector(named, { ...connectorOn(SERVER, kind), ...(isVariant && !IS_NIGHTLY && { subset: "smoke" }) });
}

if (!IS_NIGHTLY)
  testStateStore(
    { describe, it },
    {
      plugin,
      scheme: "postgres",
      ...storeServer(SERVER),
      async fresh() {
        const database = await freshDatabase();
        return { url: database.url, cleanup: () => database.drop() };
      },
    },
  );
