/** The table of a run with steps, and the workload that changes it. */
import { integer, pick, type Random } from "@mqb/testkit";

export type Cell = string | number | null;
export type Row = Readonly<Record<string, Cell>>;

export const TABLE = "t";
/** The columns after the key. `email` is unique, and `body` may be large. */
export const COLUMNS = ["email", "status", "amount", "card", "password", "phone", "body"] as const;
export const STATUSES = ["public", "private", "draft"] as const;

/** Above PostgreSQL's threshold for storing a value out of line. */
const LARGE_LENGTH = 3000;
/** Few keys and addresses, so that they are often used again. */
const KEYS = 24;
const EMAILS = 30;

/** Every text of a column starts with this, so that a search finds each value that the column has ever had. */
export const markerOf = (column: string): string => `Zq${column.replace("_", "")}Zq`;

/** The source's table or collection. */
export interface RowStore {
  insert(row: Row): Promise<void>;
  /** `changes` may include the key. */
  update(key: Cell, changes: Row): Promise<void>;
  delete(key: Cell): Promise<void>;
  truncate(): Promise<void>;
  transaction(body: () => Promise<void>): Promise<void>;
}

export interface RowOptions {
  readonly key: string;
  readonly hasTextKey: boolean;
  readonly hasLargeValues: boolean;
  /** No change depends on a change of another row: no truncates, key changes or reused addresses. */
  readonly hasIndependentRows: boolean;
}

/** Random changes that the source accepts. They depend only on the random numbers. */
export class RowWorkload {
  /** An update has left a large value as it was, so PostgreSQL may have omitted it. */
  hasKeptLargeValue = false;
  private readonly store: RowStore;
  private readonly options: RowOptions;
  private readonly random: Random;
  private readonly rows = new Map<Cell, Row>();
  private serial = 1000;

  constructor(store: RowStore, options: RowOptions, random: Random) {
    this.store = store;
    this.options = options;
    this.random = random;
  }

  async fill(): Promise<void> {
    for (let i = 0; i < KEYS / 2; i++) await this.insert();
  }

  async step(): Promise<void> {
    if (this.random() >= 0.15) return this.change();
    await this.store.transaction(async () => {
      for (let i = integer(this.random, 2, 5); i > 0; i--) await this.change();
    });
  }

  private async change(): Promise<void> {
    const { random, rows, options } = this;
    const [key, other] = [pick(random, [...rows.keys()]), pick(random, [...rows.keys()])];
    const roll = random() * (options.hasIndependentRows ? 0.7 : 1);

    if (rows.size < 3 || roll < 0.15) await this.insert();
    else if (roll < 0.25) await this.delete(key);
    else if (roll < 0.5) await this.update(key, this.values([pick(random, ["status", "amount"])]));
    else if (roll < 0.7) await this.update(key, this.values(COLUMNS.filter(() => random() < 0.3)));
    else if (roll < 0.78) await this.update(key, { [options.key]: this.freeKey() });
    else if (roll < 0.82) await this.swap(options.key, key, other);
    else if (roll < 0.9) await this.swap("email", key, other);
    else if (roll < 0.99) {
      const email = rows.get(key)!["email"]!;
      await this.delete(key);
      await this.insert({ email });
    } else {
      rows.clear();
      await this.store.truncate();
    }
  }

  private async insert(given: Row = {}): Promise<void> {
    const key = this.freeKey();
    const row = { [this.options.key]: key, ...this.values(COLUMNS), ...given };
    this.rows.set(key, row);
    await this.store.insert(row);
  }

  private async update(key: Cell, changes: Row): Promise<Cell> {
    if (Object.keys(changes).length === 0) return key;
    const row = { ...this.rows.get(key), ...changes };
    if (!("body" in changes) && `${row["body"]}`.length >= LARGE_LENGTH) this.hasKeptLargeValue = true;

    const newKey = row[this.options.key]!;
    this.rows.delete(key);
    this.rows.set(newKey, row);
    await this.store.update(key, changes);
    return newKey;
  }

  private async delete(key: Cell): Promise<void> {
    this.rows.delete(key);
    await this.store.delete(key);
  }

  /** Exchanges the values of a unique column through a third one. */
  private async swap(column: string, first: Cell, second: Cell): Promise<void> {
    if (first === second) return;
    const [firstValue, secondValue] = [this.rows.get(first)![column]!, this.rows.get(second)![column]!];
    const moved = await this.update(first, { [column]: column === "email" ? this.freeEmail() : this.freeKey() });
    await this.update(second, { [column]: firstValue });
    await this.update(moved, { [column]: secondValue });
  }

  private values(columns: readonly string[]): Row {
    return Object.fromEntries(columns.map((column) => [column, this.value(column)]));
  }

  private value(column: string): Cell {
    const { random } = this;
    if (column === "email") return this.freeEmail();
    if (column === "amount") return integer(random, 0, 99);
    if (random() < 0.1) return null;
    if (column === "status") return pick(random, STATUSES);

    const text = `${markerOf(column)}${integer(random, 1, 2)}${this.serial++}`;
    return column === "body" && this.options.hasLargeValues && random() < 0.6 ? text.padEnd(LARGE_LENGTH, "x") : text;
  }

  private freeKey(): Cell {
    const { key, hasTextKey } = this.options;
    return this.free(key, KEYS, (n) => (hasTextKey ? `${markerOf(key)}${n}` : n));
  }

  private freeEmail(): Cell {
    const format = (n: number): string => `${markerOf("email")}${n}`;
    return this.options.hasIndependentRows ? format(this.serial++) : this.free("email", EMAILS, format);
  }

  private free(column: string, range: number, format: (n: number) => Cell): Cell {
    const used = new Set(Array.from(this.rows.values(), (row) => row[column]));
    let n = integer(this.random, 1, range);
    while (used.has(format(n))) n++;
    return format(n);
  }
}
