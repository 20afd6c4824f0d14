import { tmpdir } from "node:os";
import { join } from "node:path";
import { systemClock } from "@mqb/core/plugin";
import standard from "@mqb/standard";
import { type Address, type ConnectorFixture, type EnvironmentFault, fakeContext, TempDir } from "@mqb/testkit";
import { editUrl, RECORD_FIXTURE, SHORT_DEADLINE } from "../../../../packages/sql/test/fixtures.ts";
import { cdcSchema } from "../../src/cdc/config.ts";
import { pinCdc } from "../../src/cdc/open.ts";
import plugin from "../../src/index.ts";
import { freshName, SERVER, sql } from "../server.ts";

// Opening takes a lease in the store before the server rejects the configuration.
const STORE = { cursor_id: "c", checkpoint_store: join(tmpdir(), `mqb-test-${crypto.randomUUID()}.json`) };

export const INVALID_CONFIGS: NonNullable<ConnectorFixture["invalidConfigs"]> = [
  ["a wrong password", { url: editUrl(SERVER, (url) => void (url.password = "wrong")), ...STORE }],
  ["an unknown user", { url: editUrl(SERVER, (url) => void (url.username = "nobody")), ...STORE }],
  ["an unknown database", { url: editUrl(SERVER, (url) => void (url.pathname = "/nothing")), ...STORE }],
  ["no database", { url: editUrl(SERVER, (url) => void (url.pathname = "")), ...STORE }],
  ["a missing table", { url: SERVER, tables: ["not_there"], ...STORE }],
  ["a malformed table name", { url: SERVER, tables: ["a.b.c"], ...STORE }],
  ["no tables at all", { url: SERVER, tables: [], ...STORE }],
  ["no checkpoint_store", { url: SERVER, cursor_id: "c" }],
  ["no cursor_id", { url: SERVER, checkpoint_store: "state.json" }],
  ["an invalid server_id", { url: SERVER, server_id: 0, ...STORE }],
].map(([name, config]) => ({ name: name as string, side: "input" as const, config }));

/** The suite loads only the plugin under test, so positions are stored in files. */
export const withFiles = { ...plugin, stores: { ...plugin.stores, file: standard.stores!["file"]! } };

/** Stores the current end of the log. */
export function pin(options: Readonly<Record<string, unknown>>): Promise<void> {
  return pinCdc(cdcSchema.parse(options), fakeContext({ clock: systemClock, plugins: [standard, plugin] }));
}

/** Each target has a user named like its table. */
function faultsAt(server: string): EnvironmentFault[] {
  const faults = [
    ["replication privilege revoked", "REVOKE REPLICATION SLAVE ON *.* FROM $", "GRANT REPLICATION SLAVE ON *.* TO $"],
    ["account locked", "ALTER USER $ ACCOUNT LOCK", "ALTER USER $ ACCOUNT UNLOCK"],
    ["missing table", "RENAME TABLE $ TO $_moved", "RENAME TABLE $_moved TO $"],
  ] as const;
  return faults.map(([name, inject, repair]) => ({
    name,
    side: "input",
    async inject({ input }) {
      const { cursor_id: user } = input as { cursor_id: string };
      const run = (statement: string) => sql(statement.replaceAll("$", user), server);
      await run(inject);
      // A connection may close in the meantime.
      for (const [id] of await run("SELECT id FROM information_schema.PROCESSLIST WHERE user = '$'"))
        await run(`KILL ${id}`).catch(() => {});
      return () => run(repair);
    },
  }));
}

/** Tables of a server whose changes are captured. */
export function fixtureAt(server: string, more: Partial<ConnectorFixture> = {}): ConnectorFixture {
  const { hostname, port, password } = new URL(server);
  return {
    environmentFaults: faultsAt(server),
    invalidConfigs: INVALID_CONFIGS,
    server: { host: hostname, port: Number(port) },
    redeliversWholeBatches: true,
    silence: SHORT_DEADLINE,
    reportsBacklog: "log",
    ...RECORD_FIXTURE,
    async fresh() {
      const table = freshName("cdc");
      await sql(
        `CREATE TABLE ${table} (id BIGINT PRIMARY KEY, text TEXT); CREATE USER ${table} IDENTIFIED BY '${password}'; GRANT SELECT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO ${table}`,
        server,
      );
      const dir = await TempDir.create();
      const config = (url: string) => ({
        input: {
          url: editUrl(url, (copy) => void (copy.username = table)),
          tables: [table],
          consume: "capture_new",
          cursor_id: table,
          checkpoint_store: dir.file("state.json"),
          heartbeat_ms: 2000,
        },
      });
      // Starts from the current position, whenever the source is first opened.
      await pin(config(server).input);
      return {
        ...config(server),
        via: ({ host, port: other }: Address) =>
          config(
            editUrl(server, (url) => {
              url.hostname = host;
              url.port = String(other);
            }),
          ),
        async seed(messages) {
          const values = messages.map((message) => {
            const { id, text } = message.json() as { id: number; text: string };
            return `(${id}, '${text}')`;
          });
          await sql(`INSERT INTO ${table} VALUES ${values.join(", ")}`, server);
        },
        async cleanup() {
          await sql(`DROP TABLE ${table}; DROP USER ${table}`, server);
          await dir.remove();
        },
      };
    },
    ...more,
  };
}
