import { describe, it } from "node:test";
import { Message } from "@mqb/sdk";
import { TempDir, testConnector, testManifest } from "@mqb/testkit";
import { connect } from "../dist/connection.js";
import plugin from "../dist/index.js";

const sides = (path) => ({
  input: { url: `duckdb://${path}`, table: "events", cursor_column: "id", cursor_id: "test", polling_interval_ms: 5 },
  output: { url: `duckdb://${path}`, table: "events", columns: "auto" },
});

testManifest({ describe, it }, plugin, new URL("../package.json", import.meta.url));

testConnector(
  { describe, it },
  {
    plugin,
    endpoint: "sqlx",
    config: sides("test.duckdb"),
    fixture: {
      async fresh() {
        const folder = await TempDir.create();
        const path = folder.file("test.duckdb");
        const admin = await connect({ path, readOnly: false });
        await admin.execute("CREATE TABLE events (id BIGINT PRIMARY KEY, text VARCHAR)", []);
        return {
          ...sides(path),
          admin,
          async cleanup() {
            admin.close();
            await folder.remove();
          },
        };
      },

      // A table stores fields, and not arbitrary payloads or metadata.
      preserves: { empty: false, bytes: false, specialCharacters: false, large: false, metadata: false, ids: false },
      message: (id) => new Message(JSON.stringify({ id, text: `message ${id}` })),
      identify: (message) => message.json().id,
      rejectedMessage: () => new Message('{"id":"not a number"}'),

      environmentFaults: ["input", "output"].map((side) => ({
        name: "the table is missing",
        side,
        async inject({ admin }) {
          await admin.execute("ALTER TABLE events RENAME TO moved", []);
          return () => admin.execute("ALTER TABLE moved RENAME TO events", []);
        },
      })),
      invalidConfigs: [{ name: "a missing file", side: "input", config: sides("missing.duckdb").input }],
      reportsBacklog: true,
    },
  },
);
