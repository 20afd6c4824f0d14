import type { CheckpointStorage } from "@mqb/sdk/unstable";
import type { SqlDatabase } from "../contract/database.ts";
import { quoteIdentifier } from "../options/table-name.ts";

/** Positions in mq-bridge's table layout (`cursor_id`, `last_value`). The first write creates the table. */
export class CheckpointTable implements CheckpointStorage {
  private readonly database: SqlDatabase;
  private readonly name: string;
  private readonly table: string;
  private readonly onCreate: (() => void) | undefined;
  private isKnownToExist = false;

  constructor(database: SqlDatabase, table: string, onCreate?: () => void) {
    this.onCreate = onCreate;
    this.database = database;
    this.name = table;
    this.table = quoteIdentifier(table);
  }

  async read(key: string): Promise<string | undefined> {
    if (!(await this.exists())) return undefined;
    const select = `SELECT "last_value" FROM ${this.table} WHERE "cursor_id" = ?`;
    const [row] = await this.database.execute(select, [key]);
    const value = row?.[0];
    return typeof value === "string" ? value : undefined;
  }

  async write(key: string, value: string): Promise<void> {
    if (!(await this.exists())) await this.create();
    const upsert = `INSERT INTO ${this.table} ("cursor_id", "last_value") VALUES (?, ?) ON CONFLICT ("cursor_id") DO UPDATE SET "last_value" = excluded."last_value"`;
    await this.database.execute(upsert, [key, value]);
  }

  async compareAndSet(key: string, expected: string | undefined, value: string | undefined): Promise<boolean> {
    if (!(await this.exists())) await this.create();
    const matches = `"cursor_id" = ? AND "last_value" = ?`;
    const changes = async (statement: string, ...values: string[]): Promise<boolean> =>
      (await this.database.execute(`${statement} RETURNING "cursor_id"`, values)).length > 0;
    if (expected === undefined) {
      if (value === undefined) return (await this.read(key)) === undefined;
      const insert = `INSERT INTO ${this.table} ("cursor_id", "last_value") VALUES (?, ?) ON CONFLICT ("cursor_id")`;
      return changes(
        `${insert} DO UPDATE SET "last_value" = excluded."last_value" WHERE ${this.table}."last_value" IS NULL`,
        key,
        value,
      );
    }
    if (value === undefined) return changes(`DELETE FROM ${this.table} WHERE ${matches}`, key, expected);
    return changes(`UPDATE ${this.table} SET "last_value" = ? WHERE ${matches}`, value, key, expected);
  }

  async clear(key: string): Promise<void> {
    if (await this.exists()) await this.database.execute(`DELETE FROM ${this.table} WHERE "cursor_id" = ?`, [key]);
  }

  async close(): Promise<void> {}

  private async exists(): Promise<boolean> {
    return (this.isKnownToExist ||=
      (await this.database.describe({ table: this.name, written: this.name })) !== undefined);
  }

  private async create(): Promise<void> {
    const columns = `("cursor_id" VARCHAR(255) PRIMARY KEY, "last_value" TEXT)`;
    try {
      await this.database.execute(`CREATE TABLE IF NOT EXISTS ${this.table} ${columns}`, []);
      this.onCreate?.();
    } catch (error) {
      // In PostgreSQL, IF NOT EXISTS fails if another process creates the table concurrently.
      if (!(await this.exists())) throw error;
    }
    this.isKnownToExist = true;
  }
}
