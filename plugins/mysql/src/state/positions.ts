import type { CheckpointStorage } from "@mqb/sdk/unstable";
import { sqlErrors } from "@mqb/sql/unstable";
import { describe } from "../catalog.ts";
import type { Connections } from "../client/pool.ts";
import { quoteName, textLiteral } from "../literal.ts";

/** mq-bridge's layout. The key column ignores case if the database's collation does. */
export const POSITION_COLUMNS = "`cursor_id` VARCHAR(255) PRIMARY KEY, `last_value` TEXT";

/** A condition that matches exactly this key. */
export function isPosition(key: string): string {
  return `\`cursor_id\` = ${textLiteral(key)} AND BINARY \`cursor_id\` = ${textLiteral(key)}`;
}

/** Writes a position. Fails with error 1242 if the collation matches the row of a different key. */
export function upsertPosition(table: string, key: string, value: string, update = "VALUES(`last_value`)"): string {
  const isSameKey = "BINARY `cursor_id` = BINARY VALUES(`cursor_id`)";
  const assignment = `IF(${isSameKey}, ${update}, (SELECT 'a' UNION ALL SELECT 'b'))`;
  return `INSERT INTO ${table} (\`cursor_id\`, \`last_value\`) VALUES (${textLiteral(key)}, ${textLiteral(value)}) ON DUPLICATE KEY UPDATE \`last_value\` = ${assignment}`;
}

/** Positions in mq-bridge's table layout. The first write creates the table. */
export class PositionTable implements CheckpointStorage {
  private readonly pool: Connections;
  private readonly name: string;
  private readonly table: string;
  private readonly onCreate: (() => void) | undefined;
  private isKnownToExist = false;

  constructor(pool: Connections, name: string, onCreate?: () => void) {
    this.onCreate = onCreate;
    this.pool = pool;
    this.name = name;
    this.table = quoteName(name);
  }

  async read(key: string): Promise<string | undefined> {
    if (!(await this.exists())) return undefined;
    const value = await this.queryValue(`SELECT \`last_value\` FROM ${this.table} WHERE ${isPosition(key)}`);
    return typeof value === "string" ? value : undefined;
  }

  async write(key: string, value: string): Promise<void> {
    await this.create();
    try {
      await this.queryValue(upsertPosition(this.table, key, value));
    } catch (error) {
      throw explainKeyConflict(error, key);
    }
  }

  async compareAndSet(key: string, expected: string | undefined, value: string | undefined): Promise<boolean> {
    await this.create();
    if (expected !== undefined) {
      const change =
        value === undefined
          ? `DELETE FROM ${this.table}`
          : `UPDATE ${this.table} SET \`last_value\` = ${textLiteral(value)}`;
      await this.queryValue(`${change} WHERE ${isPosition(key)} AND BINARY \`last_value\` = ${textLiteral(expected)}`);
    } else if (value !== undefined) {
      await this.queryValue(
        upsertPosition(this.table, key, value, "COALESCE(`last_value`, VALUES(`last_value`))"),
      ).catch((error: unknown) => {
        throw explainKeyConflict(error, key);
      });
    }
    // MySQL has no RETURNING. Each leased value is unique, so reading it back identifies the writer.
    return (await this.read(key)) === value;
  }

  async clear(key: string): Promise<void> {
    if (await this.exists()) await this.queryValue(`DELETE FROM ${this.table} WHERE ${isPosition(key)}`);
  }

  async close(): Promise<void> {}

  private async create(): Promise<void> {
    if (await this.exists()) return;
    await this.queryValue(`CREATE TABLE IF NOT EXISTS ${this.table} (${POSITION_COLUMNS})`);
    this.onCreate?.();
    this.isKnownToExist = true;
  }

  private async exists(): Promise<boolean> {
    const { name } = this;
    const describeTable = (): Promise<unknown> =>
      this.pool.use((session) => describe(session, { table: name, written: name }));
    return (this.isKnownToExist ||= (await describeTable()) !== undefined);
  }

  private async queryValue(sql: string): Promise<unknown> {
    const { rows } = await this.pool.use((session) => session.query(sql));
    return rows[0]?.[0];
  }
}

const SEVERAL_ROWS = 1242;

export function explainKeyConflict(error: unknown, key: string): unknown {
  const cause = (error as { readonly cause?: { readonly errno?: unknown } }).cause;
  if (cause?.errno !== SEVERAL_ROWS) return error;
  return sqlErrors.STORE_VALUE({ key, reason: "the table has a key that differs from it only by case" }, { cause });
}
