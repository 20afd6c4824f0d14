import { pick, type Random } from "@mqb/testkit";
import { type Column, quote, type SourceDatabase, StatementError, type Table } from "../databases/database.ts";
import { COLUMN_TYPES, type ColumnType, typeOf } from "./column-types.ts";

/** Tables with this prefix are not part of the data set. A reader must exclude them. */
export const SCRATCH_PREFIX = "scratch_";

const TABLE_NAMES = [
  ...["users", "orders", "line_items", "t", "Post", "_prisma_migrations", "DATABASECHANGELOG", "auth_user", "order"],
  ...["table", "my table", "größe", "a-b", "it's", 'q"t', "b`t", "index", "注文"],
];
const COLUMN_NAMES = [
  ...["v", "n", "name", "price", "created_at", "tenant", "status", "body", "userId", "Total", "key", "select"],
  ...["first name", "größe", "a.b", 'q"c', "b`c", "it's", "comment", "column", "1st", "__proto__", "50%", "why?"],
];
const RESERVED = new Set(["order", "table", "index", "key", "select", "column"]);
const COMMENTS = [
  "/* app:web */",
  "/*application='Shop',controller='orders'*/",
  "/* ApplicationName=DBeaver 24.1 - SQLEditor <Script.sql> */",
  "/* gh-ost */",
  '/* drop table users; it\'s `not` "run" */',
  "-- Flyway: V2__truncate_orders.sql\n",
  "-- AlterTable\n",
];

export interface SessionOptions {
  readonly random: Random;
  /** Whether a PostgreSQL table may have columns whose names differ only in case. */
  readonly caseSensitiveColumns?: boolean;
  /** Restricts the types of new columns. */
  readonly hasType?: ((type: ColumnType) => boolean) | undefined;
  /** Returns the text of a random value. Default: `type.value`. */
  readonly valueFor?: ((type: ColumnType, random: Random) => string) | undefined;
  /** Called after each statement, also within transactions. */
  readonly afterStatement?: (sql: string, error: StatementError | undefined) => Promise<void> | void;
  /** Called before a statement that can change a table's definition, or its rows in a way that the log does not describe. */
  readonly onUnloggedChange?: (table: string) => void;
}

/** A step of a workload. It may end with a `StatementError`, after which the caller rolls back. */
export type Step = (session: Session, table: Table) => Promise<void>;

/** Runs statements on a source, in random spellings. The catalog is the only model of the schema. */
export class Session {
  readonly database: SourceDatabase;
  readonly options: SessionOptions;
  readonly random: Random;
  readonly isPostgres: boolean;
  inTransaction = false;
  private catalog: Table[] | undefined;
  private names = 0;

  constructor(database: SourceDatabase, options: SessionOptions) {
    this.database = database;
    this.options = options;
    this.random = options.random;
    this.isPostgres = database.server === "postgres";
  }

  chance(probability: number): boolean {
    return this.random() < probability;
  }

  pick<T>(items: readonly T[]): T {
    return pick(this.random, items);
  }

  either<T>(postgres: T, mysql: T): T {
    return this.isPostgres ? postgres : mysql;
  }

  /** Runs a statement that leaves the catalog unchanged. */
  async run(statement: string): Promise<void> {
    const sql = this.decorate(statement);
    try {
      await this.database.execute(sql);
    } catch (error) {
      if (error instanceof StatementError) await this.options.afterStatement?.(sql, error);
      throw error;
    }
    await this.options.afterStatement?.(sql, undefined);
  }

  /** Runs statements that change the definitions or unlogged contents of the `affected` tables. */
  async ddl(affected: readonly string[], ...statements: string[]): Promise<void> {
    this.catalog = undefined;
    for (const sql of statements) {
      this.markUnlogged(affected);
      await this.run(sql);
    }
  }

  /** Runs one ALTER TABLE per clause. */
  async alter({ name }: Pick<Table, "name">, ...clauses: string[]): Promise<void> {
    for (const clause of clauses) await this.ddl([name], `ALTER TABLE ${this.table(name)} ${clause}`);
  }

  markUnlogged(tables: readonly string[]): void {
    for (const table of tables) this.options.onUnloggedChange?.(table);
  }

  /** Runs `body` between BEGIN and `end`, unless a transaction is open already. */
  async transaction(body: () => Promise<void>, end = "COMMIT"): Promise<void> {
    if (this.inTransaction) return body();
    await this.run(this.pick(["BEGIN", "START TRANSACTION"]));
    this.inTransaction = true;
    await body();
    this.inTransaction = false;
    await this.run(end);
    if (end !== "COMMIT") this.catalog = undefined;
  }

  /** Restores the session after a failed step. */
  async reset(): Promise<void> {
    await this.database.rollback();
    if (!this.isPostgres) await this.database.execute("SET sql_mode = DEFAULT, foreign_key_checks = 1");
    this.inTransaction = false;
    this.catalog = undefined;
  }

  /** All tables, including scratch tables. */
  async tables(): Promise<Table[]> {
    this.catalog ??= await this.database.tables();
    return this.catalog;
  }

  async describe(name: string): Promise<Table> {
    return (await this.tables()).find((table) => table.name === name)!;
  }

  /** Spells an identifier. */
  id(name: string): string {
    const isPlain = /^[a-z_][a-z0-9_]*$/.test(name) && !RESERVED.has(name);
    return isPlain && this.chance(0.5) ? name : quote(this.database.server, name);
  }

  ids(names: readonly string[]): string {
    return names.map((name) => this.id(name)).join(", ");
  }

  /** Spells a table's name, with or without its schema. */
  table(name: string): string {
    return this.chance(0.25) ? `${this.id(this.database.schema)}.${this.id(name)}` : this.id(name);
  }

  string(text: string): string {
    return `'${this.either(text, text.replaceAll("\\", "\\\\")).replaceAll("'", "''")}'`;
  }

  literal(type: ColumnType): string {
    const text = this.options.valueFor?.(type, this.random) ?? type.value(this.random);
    if (type.kind === "bytes") return this.either(`'\\x${text}'`, `x'${text}'`);
    return type.kind === "integer" ? text : this.string(text);
  }

  value(column: Column): string {
    return column.nullable && this.chance(0.15) ? "NULL" : this.literal(typeOf(column));
  }

  /** The types that this server and the target have. */
  get types(): ColumnType[] {
    return COLUMN_TYPES.filter((type) => this.typeName(type) && this.options.hasType?.(type) !== false);
  }

  typeName(type: ColumnType): string {
    return this.either(type.postgres, type.mysql) ?? "";
  }

  uniqueName(prefix: string): string {
    return `${prefix}${++this.names}`;
  }

  async newTableName(): Promise<string> {
    return this.unused(TABLE_NAMES, await this.tables());
  }

  newColumnName(columns: readonly Pick<Column, "name">[]): string {
    return this.unused(COLUMN_NAMES, columns);
  }

  private unused(names: readonly string[], used: readonly { readonly name: string }[]): string {
    const free = names.filter((name) => !used.some((other) => other.name.toLowerCase() === name.toLowerCase()));
    return free.length > 0 ? this.pick(free) : this.uniqueName("name_");
  }

  /** Varies the case of the leading keywords, the space after them, and the comments around them. */
  private decorate(statement: string): string {
    let sql = statement;
    if (this.chance(0.15)) sql = sql.replace(/^([A-Z]+) /, `$1${this.pick(["\n  ", "\t", "/**/", " /* x */ "])}`);
    if (this.chance(0.3)) sql = sql.replace(/^[A-Z\s]+\s/, (keywords) => keywords.toLowerCase());
    if (this.chance(0.2)) sql = `${this.pick(COMMENTS)} ${sql}`;
    return this.chance(0.15) ? sql + this.pick(COMMENTS).replace(/^--/, " --") : sql;
  }
}
