import { randomUUID } from "node:crypto";
import type { Clock, StateEntry, StateWrite, WriteResult } from "@mqb/core/plugin";
import type { SqlDatabase, SqlValue } from "../contract/database.ts";
import { quoteIdentifier } from "../options/table-name.ts";
import { chunks, groupsOf, inKeyOrder, placeholders } from "./batches.ts";
import { deleteRows, type Execute, type Groups, TableStore } from "./table-store.ts";

interface Setup {
  readonly table: string;
  readonly bytesType: string;
  readonly clock: Clock;
}

/** Stores each entry in one row, with a unique version and an optional expiry. */
export class EntryStore extends TableStore {
  protected override readonly maxStatementWrites: number = 1;
  private readonly bytesType: string;
  private readonly table: string;

  constructor(database: SqlDatabase, { table, bytesType, clock }: Setup) {
    super(database, clock);
    this.bytesType = bytesType;
    this.table = quoteIdentifier(table);
  }

  protected createStatements(): readonly string[] {
    const columns = `"state_key" TEXT PRIMARY KEY, "value" ${this.bytesType} NOT NULL, "version" TEXT NOT NULL, "expires_at" BIGINT`;
    return [`CREATE TABLE IF NOT EXISTS ${this.table} (${columns})`];
  }

  protected remove(execute: Execute, keys: readonly string[]): Promise<void> {
    return deleteRows(execute, { table: this.table, key: '"state_key"' }, keys.map(encodeKey));
  }

  protected async read(execute: Execute, keys: readonly string[]): Promise<Map<string, StateEntry>> {
    const found = new Map<string, StateEntry>();
    const now = this.clock.now();
    for (const chunk of chunks([...new Set(keys.map(encodeKey))])) {
      const select = `SELECT "state_key", "value", "version", "expires_at" FROM ${this.table} WHERE "state_key" IN (${placeholders(chunk)})`;
      for (const [storedKey, value, version, expires] of await execute(select, chunk)) {
        const key = decodeKey(String(storedKey));
        const entry = { key, value: value as Uint8Array, version: String(version) };
        const expiresAt = expires === null || expires === undefined ? undefined : Number(expires);
        if (expiresAt === undefined) found.set(key, entry);
        else if (expiresAt > now) found.set(key, { ...entry, expiresAt });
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
      const [first] = group;
      if (typeof writes[first!]!.expectedVersion === "string") await this.replace(execute, writes, first!, results);
      else await this.insert(execute, writes, group, results);
    }
    return results;
  }

  /** Applies writes with distinct keys that are all unconditional or all expect absence. */
  private async insert(
    execute: Execute,
    writes: readonly StateWrite[],
    group: readonly number[],
    results: WriteResult[],
  ): Promise<void> {
    const isConditional = writes[group[0]!]!.expectedVersion === null;
    const guard = isConditional ? ` WHERE ${this.table}."expires_at" <= ?` : "";
    const set = `"value" = excluded."value", "version" = excluded."version", "expires_at" = excluded."expires_at"`;
    for (const chunk of chunks(inKeyOrder(group, writes))) {
      const versions = new Map<string, string>();
      const values: SqlValue[] = [];
      for (const i of chunk) {
        const { key, value, expiresAt } = writes[i]!;
        const storedKey = encodeKey(key);
        versions.set(storedKey, randomUUID());
        values.push(
          storedKey,
          value,
          versions.get(storedKey)!,
          expiresAt === undefined ? null : BigInt(Math.floor(expiresAt)),
        );
      }
      if (isConditional) values.push(BigInt(this.clock.now()));
      const rows = chunk.map(() => "(?, ?, ?, ?)").join(", ");
      const insert = `INSERT INTO ${this.table} ("state_key", "value", "version", "expires_at") VALUES ${rows} ON CONFLICT ("state_key") DO UPDATE SET ${set}${guard} RETURNING "state_key"`;
      const accepted = new Set((await execute(insert, values)).map(([key]) => String(key)));
      for (const i of chunk) {
        const key = encodeKey(writes[i]!.key);
        results[i] = accepted.has(key) ? { type: "written", version: versions.get(key)! } : { type: "conflict" };
      }
    }
  }

  private async replace(
    execute: Execute,
    writes: readonly StateWrite[],
    at: number,
    results: WriteResult[],
  ): Promise<void> {
    const { key, value, expectedVersion, expiresAt } = writes[at]!;
    const version = randomUUID();
    const update = `UPDATE ${this.table} SET "value" = ?, "version" = ?, "expires_at" = ? WHERE "state_key" = ? AND "version" = ? AND ("expires_at" IS NULL OR "expires_at" > ?) RETURNING "state_key"`;
    const expires = expiresAt === undefined ? null : BigInt(Math.floor(expiresAt));
    const values = [value, version, expires, encodeKey(key), expectedVersion!, BigInt(this.clock.now())];
    const rows = await execute(update, values);
    results[at] = rows.length > 0 ? { type: "written", version } : { type: "conflict" };
  }
}

function canShareStatement(a: StateWrite, b: StateWrite): boolean {
  return typeof b.expectedVersion !== "string" && a.expectedVersion === b.expectedVersion;
}

/** Escapes NUL, which PostgreSQL cannot store, as `\0`, and doubles backslashes. */
function encodeKey(key: string): string {
  return key.replace(/[\\\u0000]/g, (char) => (char === "\\" ? "\\\\" : "\\0"));
}

function decodeKey(text: string): string {
  return text.replace(/\\([\\0])/g, (_, char: string) => (char === "0" ? "\u0000" : "\\"));
}
