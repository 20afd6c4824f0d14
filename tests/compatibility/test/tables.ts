// Experiments on a SQL table named `t`.
import { eventually } from "@mqb/testkit";
import type { Lab } from "./lab.ts";
import { type Database, postgres } from "./servers.ts";

type Open = (lab: Lab, setup: string) => Promise<Database>;

export const table = ({ url }: Database, options: object = {}) => ({ sqlx: { url, table: "t", ...options } });
export const AUTO = { columns: "auto" };

/** Writes one JSON value to a column, and returns what is stored. */
export const store =
  (open: Open, type: string, value: string, select = "v") =>
  async (lab: Lab) => {
    const db = await open(lab, `CREATE TABLE t (v ${type})`);
    await lab.drain(lab.payloads(`{"v":${value}}`), table(db, AUTO));
    return db.query(`SELECT ${select} FROM t`);
  };

/** Reads one value through a cursor. */
export const load =
  (open: Open, type: string, literal: string, setup = "") =>
  async (lab: Lab) => {
    const db = await open(
      lab,
      `${setup} CREATE TABLE t (id int PRIMARY KEY, v ${type}); INSERT INTO t VALUES (1, ${literal})`,
    );
    return lab.read(table(db, { cursor_column: "id" }));
  };

/** Creates a published table with a slot, and returns the input that reads it. */
export async function published(lab: Lab, columns: string) {
  const db = await postgres(lab, `CREATE TABLE t (${columns}); CREATE PUBLICATION p FOR TABLE t`);
  const dropSlot = () =>
    db.query(`SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '${lab.name}'`);
  lab.defer(() => eventually(() => dropSlot().then(Boolean, () => false), "the slot to be released"));
  await db.query(`SELECT pg_create_logical_replication_slot('${lab.name}', 'pgoutput')`);
  const input = (options: object = {}) => ({
    postgres_cdc: { url: db.url, publication: "p", slot_name: lab.name, ...options },
  });
  return { db, input, dropSlot };
}
