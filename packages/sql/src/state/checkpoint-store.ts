import { createHash } from "node:crypto";
import type { Clock, StateEntry, StateWrite, WriteResult } from "@mqb/core/plugin";
import type { SqlDatabase } from "../contract/database.ts";
import { errors } from "../errors.ts";
import { quoteIdentifier } from "../options/table-name.ts";
import { chunks, placeholders } from "./batches.ts";
import { deleteRows, type Execute, TableStore } from "./table-store.ts";

/** Positions in mq-bridge's table layout (`cursor_id`, `last_value`). The version of a value is its hash. */
export class CheckpointStore extends TableStore {
  private readonly table: string;

  constructor(database: SqlDatabase, table: string, clock: Clock) {
    super(database, clock);
    this.table = quoteIdentifier(table);
  }

  protected createStatements(): readonly string[] {
    const columns = `"cursor_id" VARCHAR(255) PRIMARY KEY, "last_value" TEXT`;
    return [`CREATE TABLE IF NOT EXISTS ${this.table} (${columns})`];
  }

  protected remove(execute: Execute, keys: readonly string[]): Promise<void> {
    return deleteRows(execute, { table: this.table, key: '"cursor_id"' }, keys);
  }

  protected async write(execute: Execute, writes: readonly StateWrite[]): Promise<WriteResult[]> {
    const results: WriteResult[] = [];
    for (const write of writes) results.push(await this.put(execute, write));
    return results;
  }

  /** The statement repeats the condition, because another transaction may write after the read. */
  private async put(execute: Execute, write: StateWrite): Promise<WriteResult> {
    const { key, value, expectedVersion } = write;
    const { table } = this;
    const text = positionText(write);
    let values = [key, text];
    let sql = `INSERT INTO ${table} ("cursor_id", "last_value") VALUES (?, ?) ON CONFLICT ("cursor_id") DO UPDATE SET "last_value" = excluded."last_value"`;
    if (expectedVersion === null) sql += ` WHERE ${table}."last_value" IS NULL`;
    else if (expectedVersion !== undefined) {
      const current = (await this.read(execute, [key])).get(key);
      if (current?.version !== expectedVersion) return { type: "conflict" };
      sql = `UPDATE ${table} SET "last_value" = ? WHERE "cursor_id" = ? AND "last_value" = ?`;
      values = [text, key, Buffer.from(current.value).toString("utf8")];
    }
    const rows = await execute(`${sql} RETURNING "cursor_id"`, values);
    return rows.length > 0 ? { type: "written", version: positionVersion(value) } : { type: "conflict" };
  }

  protected async read(execute: Execute, keys: readonly string[]): Promise<Map<string, StateEntry>> {
    const found = new Map<string, StateEntry>();
    for (const chunk of chunks([...new Set(keys)])) {
      const select = `SELECT "cursor_id", "last_value" FROM ${this.table} WHERE "cursor_id" IN (${placeholders(chunk)})`;
      for (const [key, text] of await execute(select, chunk)) {
        if (typeof text !== "string") continue;
        const value = Buffer.from(text);
        found.set(String(key), { key: String(key), value, version: positionVersion(value) });
      }
    }
    return found;
  }
}

/** Returns the value of a write as a string. Throws a `permanent` error if a table of positions cannot store it. */
export function positionText({ key, value, expiresAt }: StateWrite): string {
  if (expiresAt !== undefined) throw errors.STORE_VALUE({ key, reason: "a checkpoint table does not support expiry" });
  const text = Buffer.from(value).toString("utf8");
  if (!Buffer.from(text).equals(value)) throw errors.STORE_VALUE({ key, reason: "a position must be a UTF-8 string" });
  return text;
}

export function positionVersion(value: Uint8Array): string {
  return createHash("sha256").update(value).digest("hex").slice(0, 32);
}
