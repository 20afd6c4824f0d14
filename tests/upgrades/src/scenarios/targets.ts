import assert from "node:assert/strict";
import type { Installation } from "../installation.ts";
import { raiseField, type Scenario } from "../scenario.ts";
import { idsAt, idsIn, insertOrders, ORDERS, RUN, tableIds } from "./parts.ts";

/** The source's own position is lost, as in a crash before it was stored. Only the target knows what it has. */
function exactlyOnce(to: unknown) {
  return {
    servers: ["postgres"],
    route: { from: { uri: ORDERS, checkpoint_store: "file:position.json" }, to, exit_on_empty: true },
    command: RUN,
    feed: insertOrders("postgres", "PRIMARY KEY"),
    async record(installation) {
      await installation.server("postgres").query("CREATE TABLE copied (id int)");

      // After an orderly stop, the target would take the missing position for a deliberate reset.
      const { files } = installation;
      files.write("follow.yaml", files.read("mqb.yaml").replace('"exit_on_empty":true', '"exit_on_empty":false'));
      await installation.runUntil(
        "run -c follow.yaml --no-metrics",
        () => files.read("position.json").includes("int:3"),
        "SIGKILL",
      );
      for (const name of ["follow.yaml", "position.json"]) files.remove(name);
    },
  } satisfies Partial<Scenario>;
}

/**
 * Writes change events. Each row is inserted with the key 0 and then moved by an update that omits `value`. The second run
 * repeats such an update, so a target that has forgotten it takes the value of the next row.
 */
function feedKeyChanges({ files, name }: Installation, ids: readonly number[]): void {
  const event = (position: number, row: object, change: Record<string, string>): string => {
    const fields = Object.entries({ table: "public.orders", position: `0/${position}`, ...change });
    const metadata = Object.fromEntries(fields.map(([key, value]) => [`mqb.change.${key}`, value]));
    return `${JSON.stringify({ message_id: `${position}`, payload: JSON.stringify(row), metadata })}\n`;
  };
  const insert = (id: number) =>
    event(2 * id, { id: 0, value: id, origin: name }, { operation: "insert", key: '{"id":0}' });
  const move = (id: number) =>
    event(
      2 * id + 1,
      { id },
      { operation: "update", key: `{"id":${id}}`, previous_key: '{"id":0}', unchanged: '["value","origin"]' },
    );

  // The first run ends with the insert of row 4, and the second begins one event earlier.
  const events = [1, 2, 3, 4, 5, 6].flatMap((id) => [insert(id), move(id)]);
  files.write("events.jsonl", (ids.includes(1) ? events.slice(0, 7) : events.slice(5)).join(""));
}

function keyChanges(uri: string, system: "postgres" | "mongodb" | "meilisearch", table: string) {
  return {
    servers: [system],
    route: { from: "file:events.jsonl", to: { uri, apply_changes: true }, exit_on_empty: true, batch_size: 1 },
    command: RUN,
    feed: feedKeyChanges,
    async record(installation) {
      await installation.succeed(RUN);
      installation.files.remove(".mqb");
    },
    async delivered(installation) {
      const rows = (await installation.server(system).dump())[table] ?? "";
      return idsIn(rows.replace(/\{"\$number\w+":/g, ""), "value").sort((a, b) => a - b);
    },
    mayChange: /position\.json$/,
  } satisfies Partial<Scenario>;
}

/** The values in a mirror's state that only one server has: its identity, its log positions and the ids of its tables. */
const SERVER_VALUES = [
  /(?<=server\\+":\\+")[^\\]+/,
  /\b[\dA-F]{1,8}\/[\dA-F]{6,8}\b|binlog\.\d+:\d+/,
  ...["position", "id", "storage", "columns"].map((field) => new RegExp(String.raw`"${field}\\+":\\+"\d+`)),
];

/**
 * A fixture cannot contain a server's log. A first run therefore sets up the source on this server, and its state is then
 * replaced by the recorded one, with this server's values.
 */
function mirror(source: "postgres" | "mariadb", command: string, serverValues: readonly RegExp[]): Scenario {
  return {
    servers: [source, "target"],
    command,
    feed: insertOrders(source, "PRIMARY KEY"),
    async afterRestore(installation) {
      const target = installation.server("target");
      const tables = ["mqb_state", "mqb_tables", "mqb_positions"];
      const dumpState = () => target.dump().then((entries) => tables.map((table) => entries[table]).join(";"));

      let recorded = await dumpState();
      await target.restore({});
      await installation.succeed(command);
      const current = await dumpState();

      for (const pattern of serverValues) {
        const [before, after] = [pattern.exec(recorded), pattern.exec(current)];
        if (before && after) recorded = recorded.replaceAll(before[0], after[0]);
      }
      await target.query(`DROP TABLE ${tables.join()}; ${recorded}`);
    },
    async resume(installation) {
      const rowVersions = () => installation.server("target").query("SELECT xmin FROM orders WHERE id <= 3");
      const before = await rowVersions();
      const { stderr } = await installation.succeed(command);
      assert.deepEqual(await rowVersions(), before, `the table was copied again\n${stderr}`);
    },
    delivered: tableIds("target", "orders"),
    formats: { checkpoint: raiseField(/mqb_state/, "mqb_checkpoint"), "table record": raiseField(/mqb_tables/) },
    mayChange: /mqb_state|mqb_positions/,
  };
}

const MIRROR = '"$PG_CDC?tables=orders" "$TARGET"';

/** The state that a target keeps next to its rows. */
export const TARGETS: Record<string, Scenario> = {
  "exactly-once": {
    ...exactlyOnce({ uri: "${PG}?table=copied", exactly_once: true }),
    delivered: tableIds("postgres", "copied"),
    formats: { "position in the target": raiseField(/mqb_positions/) },
  },
  lake: {
    ...exactlyOnce("lake/?format=csv&roll_rows=3"),
    delivered: idsAt("lake/"),
    formats: { "commit log": raiseField(/positions\.state$/), "CSV schema": raiseField(/schema-/) },
    headers: [/positions\.state$/],
    mayChange: /position\.json$/,
  },
  // The later rows have another column, which mqb adds only to a table that it has recorded as its own.
  "inferred-table": {
    servers: ["postgres"],
    route: { from: "in.jsonl", to: "${PG}?table=orders", exit_on_empty: true },
    command: RUN,
    feed: ({ files }, ids) =>
      files.write("in.jsonl", ids.map((id) => `{"id":${id},"field_${id}":true}\n`).join(""), "a"),
    delivered: tableIds("postgres", "orders"),
    formats: { "table record": raiseField(/mqb_tables/) },
    mayChange: /position\.json$/,
  },
  "changes-postgres": {
    ...keyChanges("${PG}?table=orders", "postgres", "orders"),
    async resume(installation) {
      assert.match((await installation.succeed(RUN)).stderr, /skipping redelivered change events/);
    },
    formats: { journal: raiseField(/mqb_applied_changes/) },
  },
  "changes-mongodb": {
    ...keyChanges("${MONGO}&collection=orders", "mongodb", "orders"),
    formats: { journal: raiseField(/mqb_key_changes/), "source table": raiseField(/mqb_source_tables/) },
  },
  "changes-meilisearch": {
    ...keyChanges("${MEILI}", "meilisearch", "upgrade_changes_meilisearch"),
    formats: { journal: raiseField(/mqb_journal/) },
  },
  // The digests of a PostgreSQL table's definition include its id.
  "mirror-postgres": mirror("postgres", `copy ${MIRROR} --drain`, [...SERVER_VALUES, /"parts\\+":\[.*?\]/]),
  "mirror-mariadb": mirror("mariadb", 'copy "$MYSQL_CDC?tables=orders" "$TARGET?schema=public" --drain', SERVER_VALUES),
  // The application writes to the target now, and the old mirror must not overwrite its rows.
  switchover: {
    onlyIn: "0.1.0",
    servers: ["postgres", "target"],
    command: `copy ${MIRROR} --drain`,
    feed: (installation, ids) =>
      insertOrders(ids.includes(1) ? "postgres" : "target", "PRIMARY KEY")(installation, ids),
    async record(installation) {
      await installation.succeed(this.command);
      await installation.succeed(`switchover ${MIRROR}`);
    },
    async resume(installation) {
      // The second mirror has another name, but the same tables.
      for (const command of [this.command, `${this.command.replace("?", "?slot_name=upgrade_other&")} --overwrite`])
        assert.match((await installation.run(command)).stderr, /DELETE FROM mqb_switchovers/);
    },
    delivered: tableIds("target", "orders"),
    formats: { "switchover record": raiseField(/mqb_switchovers/) },
  },
};
