import { freshDatabase, freshName, sql } from "../server.ts";

export interface SlotDatabase {
  readonly url: string;
  readonly slot: string;
  /** Runs statements in the test's database, and returns the rows of the last one. */
  sql(statements: string): Promise<(string | null)[][]>;
  drop(): Promise<void>;
}

/** A database and a slot name. `drop` removes both, even if the slot is in use. */
export async function createSlotDatabase(server?: string): Promise<SlotDatabase> {
  const database = await freshDatabase(server);
  const slot = freshName("mqb_slot");
  return {
    url: database.url,
    slot,
    sql: (statements) => sql(statements, database.url),
    async drop() {
      await dropSlots(database.url);
      await database.drop();
    },
  };
}

/** Slots are server-wide, and prevent dropping their database. */
export async function dropSlots(url: string): Promise<void> {
  const of = "FROM pg_replication_slots WHERE database = current_database()";
  for (let attempt = 0; attempt < 100; attempt++) {
    await sql(`SELECT pg_terminate_backend(active_pid) ${of} AND active_pid IS NOT NULL`, url);
    await sql(`SELECT pg_drop_replication_slot(slot_name) ${of} AND active_pid IS NULL`, url).catch(() => {});
    const [row] = await sql(`SELECT count(*) ${of}`, url);
    if (row![0] === "0") return;
  }
}
