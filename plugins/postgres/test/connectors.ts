import { Message } from "@mqb/core/plugin";
import type { Address, ConnectorFixture, ConnectorUnderTest } from "@mqb/testkit";
import { editUrl, missingTable, RECORD_FIXTURE, SHORT_POOL_DEADLINES } from "../../../packages/sql/test/fixtures.ts";
import plugin from "../src/index.ts";
import { freshName, sql } from "./server.ts";

const record: Partial<ConnectorFixture> = {
  ...RECORD_FIXTURE,
  rejectedMessage: () => new Message(`{"id":"none","text":"x"}`),
};

const invalidConfigsFor = (server: string): NonNullable<ConnectorFixture["invalidConfigs"]> => [
  {
    name: "a wrong password",
    side: "input",
    config: { url: editUrl(server, (url) => void (url.password = "wrong")), table: "t" },
  },
  { name: "a zero acquire timeout", side: "input", config: { url: server, table: "t", acquire_timeout_ms: 0 } },
  {
    name: "no password",
    side: "input",
    config: { url: editUrl(server, (url) => void (url.password = "")), table: "t" },
  },
  {
    name: "an unknown user",
    side: "output",
    config: { url: editUrl(server, (url) => void (url.username = "nobody")), table: "t" },
  },
  {
    name: "an unknown database",
    side: "input",
    config: { url: editUrl(server, (url) => void (url.pathname = "/nothing")), table: "t" },
  },
  { name: "a missing table", side: "output", config: { url: server, table: "not_there" } },
  { name: "a missing table, as a source", side: "input", config: { url: server, table: "not_there" } },
  {
    name: "a statement with a syntax error",
    side: "output",
    config: { url: server, table: "t", insert_query: "INSRT INTO t VALUES (${payload:a})" },
  },
  { name: "an unknown parameter of the URL", side: "output", config: { url: `${server}?sslmoed=require`, table: "t" } },
  {
    name: "COPY with a conflict clause",
    side: "output",
    config: {
      url: server,
      table: "t",
      bulk_copy: true,
      insert_query: "INSERT INTO t (id) VALUES (${payload:id}) ON CONFLICT DO NOTHING",
    },
  },
];

export interface Kind {
  readonly name: string;
  readonly input: Readonly<Record<string, unknown>>;
  readonly output: Readonly<Record<string, unknown>> | ((table: string) => Readonly<Record<string, unknown>>);
  readonly columns: string;
  readonly fixture?: Partial<ConnectorFixture>;
}

const RECORD = "id bigint primary key, text text";

/** The read and write modes under test. */
export const kinds: readonly Kind[] = [
  {
    name: "queue",
    input: { delete_after_read: true },
    output: {},
    columns:
      "id bigserial primary key, payload bytea not null, locked_until timestamptz, created_at timestamptz default now()",
    fixture: { preserves: { metadata: false, ids: false }, competingReaders: true, redeliveryTimeoutMs: 1000 },
  },
  {
    name: "cursor and columns",
    input: { cursor_column: "id", cursor_id: "c" },
    output: { columns: "auto" },
    columns: RECORD,
    fixture: record,
  },
  {
    name: "cursor with cursor_safety: snapshot",
    input: { cursor_column: "id", cursor_id: "c", cursor_safety: "snapshot" },
    output: { columns: "auto", key: "id" },
    columns: RECORD,
    fixture: record,
  },
  {
    name: "cursor and an idempotent statement",
    input: { cursor_column: "id", cursor_id: "c" },
    output: (table) => ({
      insert_query: `INSERT INTO ${table} (id, text) VALUES (\${payload:id}, \${payload:text}) ON CONFLICT (id) DO NOTHING`,
    }),
    columns: RECORD,
    fixture: record,
  },
  {
    name: "cursor and COPY",
    input: { cursor_column: "id", cursor_id: "c" },
    output: { columns: "auto", bulk_copy: true },
    columns: RECORD,
    fixture: record,
  },
];

export function connectorOn(server: string, kind: Kind, more: Partial<ConnectorFixture> = {}): ConnectorUnderTest {
  const { input, output, columns, fixture } = kind;
  const outputOf = typeof output === "function" ? output : () => output;
  const url = new URL(server);
  return {
    plugin,
    endpoint: "sqlx",
    config: {
      input: { url: server, table: "t", ...input },
      output: { url: server, table: "t", ...outputOf("t") },
    },
    fixture: {
      environmentFaults: missingTable(sql),
      reportsBacklog: true,
      invalidConfigs: invalidConfigsFor(server),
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
          output: { url: address, table, ...outputOf(table) },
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
            await sql(
              `UPDATE ${table} SET locked_until = now() + interval '1 second' WHERE locked_until > now()`,
              server,
            );
          },
          cleanup: async () => void (await sql(`DROP TABLE IF EXISTS ${table}, mqb_cursors_${table}`, server)),
        };
      },
    },
  };
}
