import { edit, raiseByte, raiseField, type Scenario, thenRun } from "../scenario.ts";
import { idsAt, idsIn, outputIds, RUN, replaceInput } from "./parts.ts";

/** The fixture has a queue from which the first of three messages was taken. */
function queue(target: string, source: string) {
  const add = `copy in.jsonl "${target}"`;
  const take = `copy "${source}" out.jsonl --drain --append`;
  return {
    command: take,
    maintenance: [add],
    feed: replaceInput,
    async record(installation) {
      await installation.succeed(add);
      await installation.succeed(`${take} --limit 1`);
    },
    async resume(installation) {
      await installation.succeed(add);
      await installation.succeed(take);
    },
    delivered: outputIds,
  } satisfies Partial<Scenario>;
}

export const QUEUES: Record<string, Scenario> = {
  sled: {
    ...queue("sled:queue", "sled:queue?delete_after_read=true"),
    // The last byte of SQLite's user_version.
    formats: { queue: raiseByte(/queue\.sqlite$/, 63) },
    headers: [/queue\.sqlite$/],
  },
  spool: {
    ...queue("dir-spool:spool", "dir-spool:spool"),
    formats: { spool: () => ({ "files/spool/mqb_format_2": "" }) },
  },
  "sql-queue": {
    ...queue("$MYSQL?table=jobs&auto_create_table=true", "$MYSQL?table=jobs&delete_after_read=true"),
    servers: ["mariadb"],
    formats: { queue: thenRun(/jobs$/, "ALTER TABLE jobs ADD mqb_format_2 int") },
  },
  "mongodb-queue": {
    ...queue("$MONGO&collection=jobs&format=normal", "$MONGO&collection=jobs&consume=consumer"),
    servers: ["mongodb"],
    formats: {
      queue: edit(/jobs$/, (text) => text.replace('"indexes":[', '$&{"name":"mqb_format_2","key":{"a":1}},')),
    },
  },
  outbox: {
    servers: ["postgres"],
    command: 'copy "$PG?table=outbox&outbox_order=id" out.jsonl --drain --append',
    feed: (installation, ids) =>
      installation.server("postgres").query(`
        CREATE TABLE IF NOT EXISTS outbox (id int PRIMARY KEY, payload json);
        INSERT INTO outbox SELECT id, json_build_object('id', id) FROM unnest(ARRAY[${ids.join()}]) id`),
    delivered: outputIds,
    formats: { "outbox record": raiseField(/mqb_cursors/, "mqb_checkpoint") },
  },
  "sqlite-outbox": {
    command: 'copy "sqlite://shop.db?table=outbox&outbox_order=id" out.jsonl --drain --append',
    async feed(installation, ids) {
      installation.files.write("in.jsonl", ids.map((id) => `{"id":${id},"payload":{"id":${id}}}\n`).join(""));
      await installation.succeed('copy in.jsonl "sqlite://shop.db?table=outbox&key=id"');
    },
    delivered: outputIds,
    // The file stays valid if the text of the schema keeps its length.
    formats: {
      "table of generations": edit(/shop\.db$/, (text) => text.replace("generation TEXT", "mqb_format_2   ")),
    },
  },
  "parquet-journal": {
    command: "copy in.jsonl out.parquet --append",
    feed: replaceInput,
    record(installation) {
      const { files } = installation;
      const hasRows = () => idsIn(files.read("out.parquet.pending")).includes(3);
      return installation.runUntil(RUN, hasRows, "SIGKILL").then(() => files.remove(".mqb"));
    },
    route: { from: "in.jsonl", to: "out.parquet" },
    delivered: idsAt("out.parquet"),
    formats: { journal: raiseField(/\.pending$/) },
    headers: [/\.pending$/],
  },
};
