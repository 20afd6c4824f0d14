import { type Address, type ConnectorFixture, type EnvironmentFault, eventually, testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import { lockServer } from "../../../../scripts/testing/server-control.ts";
import { editUrl, RECORD_FIXTURE, SHORT_DEADLINE } from "../../../../packages/sql/test/fixtures.ts";
import plugin from "../../src/index.ts";
import { freshName, SPARE, sql } from "../server.ts";

// Each test creates a slot, which on a shared server would wait for the transactions of other files.
const spare = lockServer("postgres-spare");

function through(url: string, { host, port }: Address): string {
  const other = new URL(url);
  other.hostname = host;
  other.port = String(port);
  return other.href;
}

const INVALID_CONFIGS: NonNullable<ConnectorFixture["invalidConfigs"]> = [
  ["a wrong password", { url: editUrl(SPARE, (url) => void (url.password = "wrong")), publication: "p" }],
  ["an unknown user", { url: editUrl(SPARE, (url) => void (url.username = "nobody")), publication: "p" }],
  ["no password", { url: editUrl(SPARE, (url) => void (url.password = "")), publication: "p" }],
  ["no user", { url: editUrl(SPARE, (url) => void (url.username = "")), publication: "p" }],
  ["an unknown database", { url: editUrl(SPARE, (url) => void (url.pathname = "/nothing")), publication: "p" }],
  ["a missing publication", { url: SPARE, publication: "not_there" }],
  ["a publication with a quote in its name", { url: SPARE, publication: `p"; DROP TABLE t` }],
  ["an uppercase slot name", { url: SPARE, publication: "p", slot_name: "Slot" }],
  ["a malformed table name", { url: SPARE, publication: "p", create_publication: true, publication_tables: ["a.b.c"] }],
  ["tables without create_publication", { url: SPARE, publication: "p", publication_tables: ["a"] }],
  ["a temporary slot with a snapshot", { url: SPARE, publication: "p", consume: "capture_all", temporary_slot: true }],
].map(([name, config]) => ({ name: name as string, side: "input" as const, config }));

/** Each target has a role, a publication and a slot of the same name. */
function faultsAt(server: string): EnvironmentFault[] {
  const faults = [
    ["replication privilege revoked", "ALTER ROLE $ NOREPLICATION", "ALTER ROLE $ REPLICATION"],
    ["login disabled", "ALTER ROLE $ NOLOGIN", "ALTER ROLE $ LOGIN"],
    ["missing publication", "ALTER PUBLICATION $ RENAME TO $_moved", "ALTER PUBLICATION $_moved RENAME TO $"],
  ] as const;
  return faults.map(([name, inject, repair]) => ({
    name,
    side: "input",
    async inject({ input }) {
      const { publication } = input as { publication: string };
      const run = (statement: string) => sql(statement.replaceAll("$", publication), server);
      await run(inject);
      await run("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '$'");
      return () => run(repair);
    },
  }));
}

function fixtureAt(server: string, more: Partial<ConnectorFixture>): ConnectorFixture {
  const { hostname, port, password } = new URL(server);
  return {
    redeliversWholeBatches: true,
    reportsBacklog: "log",
    environmentFaults: faultsAt(server),
    invalidConfigs: INVALID_CONFIGS,
    server: { host: hostname, port: Number(port) },
    silence: SHORT_DEADLINE,
    ...RECORD_FIXTURE,
    async fresh() {
      const name = freshName("cdc");
      await sql(
        `CREATE TABLE ${name} (id bigint PRIMARY KEY, text text); CREATE PUBLICATION ${name} FOR TABLE ${name}; CREATE ROLE ${name} LOGIN REPLICATION PASSWORD '${password}'`,
        server,
      );
      await sql(`SELECT pg_create_logical_replication_slot('${name}', 'pgoutput')`, server);
      const config = (url: string) => ({
        input: {
          url: Object.assign(new URL(url), { username: name }).href,
          publication: name,
          slot_name: name,
          create_slot: false,
          status_interval_ms: 2000,
        },
      });
      return {
        ...config(server),
        via: (address) => config(through(server, address)),
        async seed(messages) {
          const rows = JSON.stringify(messages.map((message) => message.json()));
          await sql(`INSERT INTO ${name} SELECT * FROM json_populate_recordset(NULL::${name}, '${rows}')`, server);
        },
        async cleanup() {
          const of = `FROM pg_replication_slots WHERE slot_name = '${name}'`;
          await eventually(async () => {
            await sql(`SELECT pg_terminate_backend(active_pid) ${of}`, server);
            await sql(`SELECT pg_drop_replication_slot(slot_name) ${of} AND active_pid IS NULL`, server).catch(
              () => {},
            );
            return (await sql(`SELECT count(*) ${of}`, server))[0]![0] === "0";
          }, "the end of the slot");
          await sql(`DROP PUBLICATION ${name}; DROP TABLE ${name}; DROP ROLE ${name}`, server);
        },
      };
    },
    ...more,
  };
}

testConnector(
  { describe, it },
  {
    plugin,
    endpoint: "postgres_cdc",
    config: { input: { url: SPARE, publication: "p" } },
    fixture: fixtureAt(SPARE, spare),
  },
);
