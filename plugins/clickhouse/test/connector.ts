import { Message } from "@mqb/sdk";
import standard from "@mqb/standard";
import {
  type Address,
  type ConnectorFixture,
  type ConnectorUnderTest,
  type EnvironmentFault,
  TempDir,
  type TestTarget,
} from "@mqb/testkit";
import plugin from "../src/index.ts";
import { sql, uniqueName } from "./servers.ts";

interface Target extends TestTarget {
  readonly table: string;
}

/** The conformance fixture for one server. */
export function connectorOn(
  serverUrl: string,
  more: Partial<ConnectorFixture<Target>> = {},
): ConnectorUnderTest<Target> {
  const { hostname, port, username, password } = new URL(serverUrl);
  const server = { host: hostname, port: Number(port) };
  const run = (query: string) => sql(query, serverUrl);
  const sides = ({ host, port }: Address, table: string, store: string) => {
    const output = { url: `http://${host}:${port}`, username, password, table };
    const cursor = { cursor_column: "id", cursor_id: "c", checkpoint_store: store, polling_interval_ms: 20 };
    return { input: { ...output, ...cursor }, output };
  };
  const missingTable = (side: "input" | "output"): EnvironmentFault<Target> => ({
    name: "the table is missing",
    side,
    async inject({ table }) {
      await run(`RENAME TABLE ${table} TO ${table}_moved`);
      return () => run(`RENAME TABLE ${table}_moved TO ${table}`);
    },
  });
  const valid = { url: serverUrl, table: "t" };
  return {
    plugin,
    plugins: [standard],
    endpoint: "clickhouse",
    config: sides(server, "t", "file:///cursors.json"),
    fixture: {
      reportsBacklog: true,
      async fresh() {
        const table = uniqueName();
        const dir = await TempDir.create();
        await run(`CREATE TABLE ${table} (id Int64, text String) ENGINE = MergeTree ORDER BY id`);
        const via = (address: Address) => sides(address, table, `file://${dir.file("cursors.json")}`);
        const cleanup = async () => {
          await run(`DROP TABLE ${table} SYNC`);
          await dir[Symbol.asyncDispose]();
        };
        return { table, via, ...via(server), cleanup };
      },
      message: (n) => new Message(`{"id":${n},"text":"message ${n}"}`),
      identify: (message) => (JSON.parse(message.text()) as { id: number }).id,
      rejectedMessage: () => new Message('{"id":"x"}'),
      preserves: { metadata: false, ids: false },
      server,
      environmentFaults: [missingTable("input"), missingTable("output")],
      invalidConfigs: [
        { name: "another scheme", side: "output", config: { ...valid, url: "tcp://localhost:9000" } },
        { name: "SQL as the table", side: "output", config: { ...valid, table: "t; DROP TABLE t" } },
        { name: "TLS with http://", side: "output", config: { ...valid, tls: { required: true } } },
        { name: "a position without a cursor", side: "input", config: { ...valid, cursor_id: "c" } },
        { name: "a table and a query", side: "input", config: { ...valid, query: "SELECT 1" } },
        { name: "no table", side: "input", config: { url: serverUrl } },
        { name: "an omitted cursor", side: "input", config: { ...valid, cursor_column: "id", select_columns: "a, b" } },
      ],
      ...more,
    },
  };
}
