import type { Clock, StateEntry, StateWrite, WriteResult } from "@mqb/sdk";
import { chunks, type SqlDatabase, sqlErrors, TableStore } from "@mqb/sql/unstable";
import type { Cell } from "../client/session.ts";
import { quoteName, textLiteral } from "../literal.ts";
import type { Layout, State } from "./layouts.ts";

type Execute = SqlDatabase["execute"];

/** The result of a write: the literals of the new row, or its removal. */
type Change = readonly string[] | "removed";

/**
 * Stores one row per entry. MySQL cannot report which rows a statement changed, so rows are locked, read and then
 * written.
 */
export class RowStore extends TableStore {
  private readonly layout: Layout;
  private readonly name: string;
  private readonly table: string;

  constructor(database: SqlDatabase, layout: Layout, table: string, clock: Clock) {
    super(database, clock);
    this.layout = layout;
    this.name = table;
    this.table = quoteName(table);
  }

  protected createStatements(): readonly string[] {
    const { create, columns } = this.layout;
    const index = columns.includes("`expire_at`")
      ? `, KEY ${quoteName(`${this.name}_expire_idx`.slice(0, 64))} (\`expire_at\`)`
      : "";
    return [`CREATE TABLE IF NOT EXISTS ${this.table} (${create}${index})`];
  }

  protected async read(execute: Execute, keys: readonly string[]): Promise<Map<string, StateEntry>> {
    const states = await this.states(execute, keys, "");
    const entries = [...states].map(([key, state]) => [key, this.entryOf(key, state)] as const);
    return new Map(entries.filter((pair): pair is [string, StateEntry] => pair[1] !== undefined));
  }

  protected async write(execute: Execute, writes: readonly StateWrite[]): Promise<WriteResult[]> {
    const { layout } = this;
    const expects = (write: StateWrite): boolean => typeof write.expectedVersion === "string";
    await this.lock(execute, distinct(writes.filter((write) => !expects(write))));
    const states = await this.states(execute, distinct(writes), " FOR UPDATE");
    const changes = new Map<string, Change>();
    const now = this.clock.now();
    const results = writes.map((write): WriteResult => {
      const { key, expectedVersion } = write;
      const current = states.get(key);
      const live = this.entryOf(key, current);
      const version = layout.keepsExpiredVersion ? current?.version : live?.version;
      const matches = expectedVersion === undefined || (expectedVersion === null ? !live : version === expectedVersion);
      if (!matches) return live ? { type: "conflict", current: live } : { type: "conflict" };
      const { literals, state } = layout.encode(write, current);
      const isExpired = layout.keepsExpiredVersion && state.expiresAt !== undefined && state.expiresAt <= now;
      changes.set(key, isExpired ? "removed" : literals);
      if (isExpired) states.delete(key);
      else states.set(key, state);
      return { type: "written", version: state.version };
    });
    await this.change(execute, changes);
    return results;
  }

  /** Inserts placeholder rows for missing keys, so that no other writer can create them concurrently. */
  private async lock(execute: Execute, keys: readonly string[]): Promise<void> {
    const { key, columns, placeholder } = this.layout;
    for (const chunk of chunks(keys, MAX_KEYS)) {
      const rows = chunk.map((item) => `(${[textLiteral(item), ...placeholder].join(",")})`).join(",");
      const into = `INSERT INTO ${this.table} (${[key, ...columns].join(",")}) VALUES ${rows}`;
      await run(execute, `${into} ON DUPLICATE KEY UPDATE ${key} = ${key}`);
    }
  }

  private async change(execute: Execute, changes: ReadonlyMap<string, Change>): Promise<void> {
    const { key, columns } = this.layout;
    const updates = columns.map((column) => `${column} = VALUES(${column})`).join(", ");
    const upserts = [...changes].filter(([, change]) => change !== "removed");
    for (const rows of joinBySize(
      upserts.map(([upsert, literals]) => `(${[textLiteral(upsert), ...literals].join(",")})`),
    )) {
      const into = `INSERT INTO ${this.table} (${[key, ...columns].join(",")}) VALUES ${rows}`;
      await run(execute, `${into} ON DUPLICATE KEY UPDATE ${updates}`);
    }
    const removed = [...changes].filter(([, change]) => change === "removed").map(([item]) => item);
    await this.remove(execute, removed);
  }

  protected async remove(execute: Execute, keys: readonly string[], condition = ""): Promise<void> {
    for (const chunk of chunks([...new Set(keys)].sort(), MAX_KEYS)) {
      const list = chunk.map(textLiteral).join(",");
      await run(execute, `DELETE FROM ${this.table} WHERE ${this.layout.key} IN (${list})${condition}`);
    }
  }

  protected override async sweep(execute: Execute): Promise<void> {
    const { key, columns, expired } = this.layout;
    if (!expired) return;
    const [at] = columns;
    const now = this.clock.now();
    // Searches without locks, so that writers are not blocked.
    const chunk = `SELECT ${key} FROM ${this.table} WHERE ${expired(at!, now)} LIMIT ${MAX_SWEPT_ROWS}`;
    const keys = (await run(execute, chunk)).map(([item]) => String(item));
    // An expression instead of the bare column, whose index would cause gap locks.
    await this.remove(execute, keys, ` AND ${expired(`${at} + 0`, now)}`);
  }

  private async states(execute: Execute, keys: readonly string[], suffix: string): Promise<Map<string, State>> {
    const { key, columns, state } = this.layout;
    const states = new Map<string, State>();
    const requested = new Set(keys);
    for (const chunk of chunks([...requested], MAX_KEYS)) {
      const list = chunk.map(textLiteral).join(",");
      const select = `SELECT ${[key, ...columns].join(", ")} FROM ${this.table} WHERE ${key} IN (${list})${suffix}`;
      for (const [stored, ...cells] of await run(execute, select)) {
        const name = String(stored);
        if (!requested.has(name)) throw this.collationConflict(name);
        const found = state(cells as Cell[]);
        if (found) states.set(name, found);
      }
    }
    return states;
  }

  /** The table's collation may treat different keys as equal. */
  private collationConflict(key: string): Error {
    return sqlErrors.STORE_VALUE({
      key,
      reason: `the table ${this.name} has a different key that its collation treats as equal`,
    });
  }

  private entryOf(key: string, state: State | undefined): StateEntry | undefined {
    if (!state || (state.expiresAt !== undefined && state.expiresAt <= this.clock.now())) return undefined;
    return {
      key,
      value: state.value,
      version: state.version,
      ...(state.expiresAt === undefined ? {} : { expiresAt: state.expiresAt }),
    };
  }
}

const MAX_KEYS = 1000;
const MAX_SWEPT_ROWS = 10_000;
const MAX_LIST_LENGTH = 1 << 18;

/** Splits rows by size, so that no statement exceeds the server's limit. */
function* joinBySize(rows: readonly string[]): Generator<string> {
  let list = "";
  for (const row of rows) {
    if (list !== "" && list.length + row.length > MAX_LIST_LENGTH) {
      yield list;
      list = "";
    }
    list += list === "" ? row : `,${row}`;
  }
  if (list !== "") yield list;
}

/** Values are already interpolated, so a question mark in one must not be treated as a placeholder. */
function run(execute: Execute, sql: string): ReturnType<Execute> {
  return execute(sql, []);
}

/** Sorted, so that concurrent writers do not deadlock. */
function distinct(writes: readonly StateWrite[]): string[] {
  return [...new Set(writes.map(({ key }) => key))].sort();
}
