import { pathToFileURL } from "node:url";
import { eventually } from "@mqb/testkit";
import { type Claim, claim, type Lab, same } from "../lab.ts";
import { clickhouse, mongodb, postgres } from "../servers.ts";

const CHANGES = ["INSERT INTO t VALUES (1, 'a')", "UPDATE t SET v = 'b'", "TRUNCATE t"];

/** What mq-bridge 1.2 has stored after the backfill of the rows 1 and 2 of `t`, with `cursor_id: c`. */
const FINISHED_BACKFILL = {
  "public_t:c_public_t":
    '{"mqb_checkpoint":1,"source":"sqlx:public.t:id","value":"int:2","updated_at_ms":1799071092638}',
  "sequence:c": "1 sqlx,postgres_cdc",
};

/** Creates the published table `t`. Its slot begins after `before`, and has the changes of `after`. */
export async function captured(lab: Lab, before: readonly string[], after: readonly string[]) {
  const db = await postgres(lab, "CREATE TABLE t (id int PRIMARY KEY, v text); CREATE PUBLICATION p FOR TABLE t");
  for (const statement of before) await db.query(statement);

  await db.query(`SELECT pg_create_logical_replication_slot('${lab.name}', 'pgoutput')`);
  const dropSlot = () => db.query(`SELECT pg_drop_replication_slot('${lab.name}')`).then(Boolean, () => false);
  lab.defer(() => eventually(dropSlot, "the slot to be released"));
  for (const statement of after) await db.query(statement);

  const input = (options: object = {}) => ({
    postgres_cdc: { url: db.url, publication: "p", slot_name: lab.name, ...options },
  });
  return { db, input };
}

const intoHistory = (columns: string) => async (lab: Lab) => {
  const setup = [`CREATE TABLE history (${columns})`, "INSERT INTO history (id, v) VALUES (0, 'old')"];
  const { db, input } = await captured(lab, setup, CHANGES);

  const result = await lab.drain(input(), { sqlx: { url: db.url, table: "history", columns: "auto" } });
  return [result, ...(await db.query("SELECT id, v FROM history ORDER BY id, v"))];
};

const intoCollection = (options: object) => async (lab: Lab) => {
  const { input } = await captured(lab, [], CHANGES);
  const { collection, endpoint } = await mongodb(lab);
  await collection.insertOne({ id: 0, v: "old" });

  const result = await lab.drain(input(), endpoint({ format: "raw", ...options }));
  return [result, ...(await collection.find().project({ _id: 0 }).sort({ id: 1, v: 1 }).toArray())];
};

const afterBackfill = (state: object) => async (lab: Lab) => {
  const { input } = await captured(lab, ["INSERT INTO t VALUES (1, 'a'), (2, 'b')"], ["INSERT INTO t VALUES (3, 'c')"]);
  const store = pathToFileURL(lab.dir.file(lab.write("state.json", JSON.stringify(state)))).href;

  const [result, ...rows] = await lab.read(input({ consume: "capture_all", cursor_id: "c", checkpoint_store: store }));
  return [result, ...rows.map((row) => JSON.parse(row).id)];
};

/** A truncate has no fields, so both programs drop it. Only mqb reports that in its exit code. */
const withoutTruncate = (...stored: unknown[]): Claim["expected"] => ({
  mqBridge: ["ends", ...stored],
  mqb: ["fails", ...stored],
  log: "dead-lettered 1 messages",
});

export const changes: Claim[] = [
  claim(
    "change events into a table without a key",
    withoutTruncate("0|old", "1|a", "1|b"),
    intoHistory("id int, v text"),
  ),
  claim(
    "change events into a table with a serial key",
    withoutTruncate("0|old", "1|a", "1|b"),
    intoHistory("n serial PRIMARY KEY, id int, v text"),
  ),
  same(
    "change events into a collection",
    ["ends", {}, { id: 0, v: "old" }, { id: 1, v: "a" }, { id: 1, v: "b" }],
    intoCollection({}),
  ),
  claim(
    "change events into a collection with id_field",
    { ...withoutTruncate({ id: 0, v: "old" }, { id: 1, v: "a" }), log: "the update is inserted as a new record" },
    intoCollection({ id_field: "id" }),
  ),
  same("change events into ClickHouse", ["ends", "0|", "0|old", "1|a", "1|b"], async (lab) => {
    const { input } = await captured(lab, [], CHANGES);
    const { query, endpoint } = await clickhouse(
      lab,
      "CREATE TABLE t (id Int32, v String) ENGINE = MergeTree ORDER BY id",
      "INSERT INTO t VALUES (0, 'old')",
    );

    return [await lab.drain(input(), endpoint()), ...(await query("SELECT * FROM t ORDER BY id, v"))];
  }),
  same("capture_all after a finished backfill", ["ends", 3], afterBackfill(FINISHED_BACKFILL)),
  same(
    "capture_all after a backfill that has only begun",
    ["ends", 1, 2, 3, 3],
    afterBackfill({ "sequence:c": "0 sqlx,postgres_cdc" }),
  ),
  same(
    "mongodb: the rows of two tables with the same key",
    [
      { id: 1, total: "1.50", at: "String", ref: "String" },
      { id: 1, total: "2.50", at: "String", ref: "String" },
    ],
    async (lab) => {
      const table = (name: string, total: string) => `
        CREATE TABLE ${name} (id int PRIMARY KEY, total numeric, at timestamptz, ref uuid);
        INSERT INTO ${name} VALUES (1, ${total}, '2026-01-02 03:04:05.123456Z', gen_random_uuid());`;
      const { url } = await postgres(lab, table("a", "1.50") + table("b", "2.50"));
      const { collection, endpoint } = await mongodb(lab);

      for (const name of ["a", "b"]) {
        const cursor = { sqlx: { url, table: name, cursor_column: "id", cursor_id: name } };
        await lab.drain(cursor, endpoint({ format: "raw" }));
      }

      const documents = await collection.find().project({ _id: 0 }).sort("total").toArray();
      return documents.map(({ at, ref, ...rest }) => ({ ...rest, at: at.constructor.name, ref: ref.constructor.name }));
    },
  ),
];
