import { createHash } from "node:crypto";
import type { Clock, StateEntry, StateWrite, WriteResult } from "@mqb/core/plugin";
import type { SqlDatabase } from "../contract/database.ts";
import { errors } from "../errors.ts";
import { chunks, groupsOf, inKeyOrder, placeholders } from "./batches.ts";
import { deleteRows, type Execute, type Groups, TableStore } from "./table-store.ts";

/** Aggregate states in mq-bridge's table layout: `agg_key`, `state` as JSON, and `version`, which counts the writes. */
export class AggregateStore extends TableStore {
  private readonly table: string;

  /** @param sql The table's name for use in statements. */
  constructor(database: SqlDatabase, sql: string, clock: Clock) {
    super(database, clock);
    this.table = sql;
  }

  protected createStatements(): readonly string[] {
    const columns = "agg_key VARCHAR(512) PRIMARY KEY, state TEXT NOT NULL, version BIGINT NOT NULL";
    return [`CREATE TABLE IF NOT EXISTS ${this.table} (${columns})`];
  }

  protected remove(execute: Execute, keys: readonly string[]): Promise<void> {
    return deleteRows(execute, { table: this.table, key: "agg_key" }, keys.map(storedKey));
  }

  protected async read(execute: Execute, keys: readonly string[]): Promise<Map<string, StateEntry>> {
    const found = new Map<string, StateEntry>();
    const originalKeys = new Map(keys.map((key) => [storedKey(key), key]));
    for (const chunk of chunks([...originalKeys.keys()])) {
      const select = `SELECT agg_key, state, version FROM ${this.table} WHERE agg_key IN (${placeholders(chunk)})`;
      for (const [stored, state, version] of await execute(select, chunk)) {
        const key = originalKeys.get(String(stored))!;
        found.set(key, { key, value: Buffer.from(String(state)), version: String(version) });
      }
    }
    return found;
  }

  protected override groups(writes: readonly StateWrite[]): Groups {
    return groupsOf(writes, canShareStatement);
  }

  protected async write(execute: Execute, writes: readonly StateWrite[], groups: Groups): Promise<WriteResult[]> {
    const results = new Array<WriteResult>(writes.length);
    for (const group of groups) {
      for (const chunk of chunks(inKeyOrder(group, writes))) {
        const rows = chunk.map((i) => [storedKey(writes[i]!.key), aggregateText(writes[i]!)] as const);
        const versions = await this.put(execute, rows, chunk, writes);
        for (const [n, i] of chunk.entries()) {
          const version = versions.get(rows[n]![0]);
          results[i] = version === undefined ? { type: "conflict" } : { type: "written", version };
        }
      }
    }
    return results;
  }

  /** Returns the new versions of the accepted writes, by key. */
  private async put(
    execute: Execute,
    rows: readonly (readonly [key: string, state: string])[],
    chunk: readonly number[],
    writes: readonly StateWrite[],
  ): Promise<ReadonlyMap<string, string>> {
    const { table } = this;
    const { expectedVersion } = writes[chunk[0]!]!;
    let sql: string;
    let values: (string | bigint)[] = rows.flat();
    if (typeof expectedVersion === "string") {
      const row = "(CAST(? AS TEXT), CAST(? AS TEXT), CAST(? AS BIGINT))";
      values = rows.flatMap((pair, n) => [...pair, versionNumber(writes[chunk[n]!]!)]);
      sql = `UPDATE ${table} SET state = mqb_new.column2, version = mqb_new.column3 + 1 FROM (VALUES ${placeholders(rows, row)}) AS mqb_new WHERE agg_key = mqb_new.column1 AND version = mqb_new.column3 RETURNING agg_key, version`;
    } else {
      const insert = `INSERT INTO ${table} (agg_key, state, version) VALUES ${placeholders(rows, "(?, ?, 1)")} ON CONFLICT (agg_key)`;
      const overwrite = `DO UPDATE SET state = excluded.state, version = ${table}.version + 1`;
      sql = `${insert} ${expectedVersion === null ? "DO NOTHING" : overwrite} RETURNING agg_key, version`;
    }
    return new Map((await execute(sql, values)).map(([key, version]) => [String(key), String(version)]));
  }
}

/** Whether two writes have the same kind of condition: a version, absence, or none. */
function canShareStatement(a: StateWrite, b: StateWrite): boolean {
  if (typeof a.expectedVersion === "string") return typeof b.expectedVersion === "string";
  return a.expectedVersion === b.expectedVersion;
}

function versionNumber({ expectedVersion }: StateWrite): bigint {
  return /^\d{1,18}$/.test(expectedVersion!) ? BigInt(expectedVersion!) : -1n;
}

/** Returns the value of a write as a string. Throws a `permanent` error if it has an expiry. */
export function aggregateText({ key, value, expiresAt }: StateWrite): string {
  if (expiresAt !== undefined) throw errors.STORE_VALUE({ key, reason: "an aggregate table does not support expiry" });
  return Buffer.from(value).toString("utf8");
}

/** Keys are stored unchanged for compatibility with mq-bridge, unless they contain NUL, which databases reject. */
function storedKey(key: string): string {
  return key.includes("\u0000") ? `nul:${createHash("sha256").update(key).digest("hex")}` : key;
}
