import { Message } from "@mqb/core/plugin";
import type { Address, ConnectorFixture, ConnectorUnderTest } from "@mqb/testkit";
import { editUrl, missingTable, RECORD_FIXTURE, SHORT_POOL_DEADLINES } from "../../../packages/sql/test/fixtures.ts";
import plugin from "../src/index.ts";
import { freshName, SERVER, sql } from "./server.ts";

const record: Partial<ConnectorFixture> = {
  ...RECORD_FIXTURE,
  rejectedMessage: () => new Message(`{"id":"none","text":"x"}`),
};

export const INVALID_CONFIGS: NonNullable<ConnectorFixture["invalidConfigs"]> = [
  {
    name: "a wrong password",
    side: "input",
    config: { url: editUrl(SERVER, (url) => void (url.password = "wrong")), table: "t" },
  },
  {
    name: "an unknown user",
    side: "output",
    config: { url: editUrl(SERVER, (url) => void (url.username = "nobody")), table: "t" },
  },
  {
    name: "an unknown database",
    side: "input",
    config: { url: editUrl(SERVER, (url) => void (url.pathname = "/nothing")), table: "t" },
  },
  {
    name: "no database",
    side: "input",
    config: { url: editUrl(SERVER, (url) => void (url.pathname = "")), table: "t" },
  },
  { name: "a missing table", side: "output", config: { url: SERVER, table: "not_there" } },
  { name: "a missing table, as a source", side: "input", config: { url: SERVER, table: "not_there" } },
  {
    name: "a statement with a syntax error",
    side: "output",
    config: { url: SERVER, table: "t", insert_query: "INSRT INTO t VALUES (${payload:a})" },
  },
  {
    name: "a statement with a question mark",
    side: "output",
    config: { url: SERVER, table: "t", insert_query: "INSERT INTO mysql.plugin VALUES (${payload:a}, ?)" },
  },
  {
    name: "an unknown parameter of the URL",
    side: "output",
    config: { url: `${SERVER}?ssl-moed=REQUIRED`, table: "t" },
  },
  { name: "an unknown TLS mode", side: "output", config: { url: `${SERVER}?ssl-mode=perhaps`, table: "t" } },
  { name: "COPY", side: "output", config: { url: SERVER, table: "t", columns: "auto", bulk_copy: true } },
  {
    name: "a lookup that returns no rows",
    side: "output",
    config: { url: SERVER, table: "t", lookup_query: "DELETE FROM mysql.plugin WHERE name = ${payload:a}" },
  },
];

export interface Kind {
  readonly name: string;
  readonly input: Readonly<Record<string, unknown>>;
  readonly output: (table: string) => Readonly<Record<string, unknown>>;
  readonly columns: string;
  readonly fixture?: Partial<ConnectorFixture>;
}

const RECORD = "id BIGINT PRIMARY KEY, text TEXT";
const QUEUE =
  "id BIGINT AUTO_INCREMENT PRIMARY KEY, payload LONGBLOB NOT NULL, locked_until DATETIME(6), created_at DATETIME(6) DEFAULT CURRENT_TIMESTAMP(6)";

const queue: Kind = {
  name: "queue",
  input: { delete_after_read: true },
  output: () => ({}),
  columns: QUEUE,
  fixture: { preserves: { metadata: false, ids: false }, competingReaders: true, redeliveryTimeoutMs: 1000 },
};

export const kinds: readonly Kind[] = [
  queue,
  {
    name: "cursor and columns",
    input: { cursor_column: "id", cursor_id: "c" },
    output: () => ({ columns: "auto" }),
    columns: RECORD,
    fixture: record,
  },
  {
    name: "cursor and a statement",
    input: { cursor_column: "id", cursor_id: "c" },
    output: (table) => ({
      insert_query: `INSERT INTO ${table} (id, text) VALUES (\${payload:id}, \${payload:text}) ON DUPLICATE KEY UPDATE text = VALUES(text)`,
    }),
    columns: RECORD,
    fixture: record,
  },
];

export function connectorOn(
  server: string,
  { input, output, columns, fixture }: Kind,
  more: Partial<ConnectorFixture> = {},
): ConnectorUnderTest {
  const url = new URL(server);
  return {
    plugin,
    endpoint: "sqlx",
    config: { input: { url: server, table: "t", ...input }, output: { url: server, table: "t", ...output("t") } },
    fixture: {
      environmentFaults: missingTable(sql),
      reportsBacklog: true,
      server: { host: url.hostname, port: Number(url.port) },
      silence: SHORT_POOL_DEADLINES,
      sharesConnection: ["input", "output"],
      ...fixture,
      ...more,
      async fresh() {
        const table = freshName();
        await sql(`CREATE TABLE ${table} (${columns})`, server);
        const sides = (address: string) => ({
          input: { url: address, table, polling_interval_ms: 5, ...input },
          output: { url: address, table, ...output(table) },
        });
        return {
          ...sides(server),
          via: ({ host, port }: Address) =>
            sides(
              editUrl(server, (copy) => {
                copy.hostname = host;
                copy.port = String(port);
              }),
            ),
          async shortenLeases() {
            if (!input["delete_after_read"]) return;
            const soon = "UTC_TIMESTAMP(6) + INTERVAL 1 SECOND";
            await sql(`UPDATE ${table} SET locked_until = ${soon} WHERE locked_until > ${soon}`, server);
          },
          cleanup: async () => void (await sql(`DROP TABLE IF EXISTS ${table}, mqb_cursors_${table}`, server)),
        };
      },
    },
  };
}
