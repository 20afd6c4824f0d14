import type { ColumnInfo, SqlDatabase, TableInfo } from "@mqb/sql/unstable";

/** Holds the keys of a table's rows, and the columns that no source fills, while a transaction replaces those rows. */
export class PreviousRows {
  private readonly info: TableInfo;
  private readonly key: readonly string[];
  private readonly kept: readonly string[];
  private readonly quote: (name: string) => string;
  private saves = 0;

  constructor(info: TableInfo, key: readonly string[], kept: readonly ColumnInfo[], quote: (name: string) => string) {
    this.info = info;
    this.key = key.map(quote);
    this.kept = kept.map(({ name }) => quote(name));
    this.quote = quote;
  }

  /** Call it before the rows are deleted. Each call uses a new table, because MySQL does not roll back the last one. */
  async save(connection: SqlDatabase): Promise<void> {
    this.saves++;
    const columns = [...this.key, ...this.kept].join(", ");
    await connection.execute(`CREATE TEMPORARY TABLE ${this.saved} AS SELECT ${columns} FROM ${this.rows}`, []);
  }

  /** Counts the saved keys that the table no longer has. */
  async countLost(connection: SqlDatabase): Promise<number> {
    const isLost = `NOT EXISTS (SELECT 1 FROM ${this.rows} AS t WHERE ${this.isSameRow})`;
    const [row] = await connection.execute(`SELECT count(*) FROM ${this.saved} AS p WHERE ${isLost}`, []);
    return Number(row![0]);
  }

  /** Writes the saved values to the new rows with the same keys. */
  async restore(connection: SqlDatabase): Promise<void> {
    const { updatesWithJoin, dropTemporary = "DROP TABLE" } = connection.dialect;
    if (this.kept.length > 0) await connection.execute(updatesWithJoin ? this.joinedUpdate : this.update, []);
    await connection.execute(`${dropTemporary} ${this.saved}`, []);
  }

  private get update(): string {
    const assignments = this.kept.map((name) => `${name} = p.${name}`).join(", ");
    return `UPDATE ${this.rows} AS t SET ${assignments} FROM ${this.saved} AS p WHERE ${this.isSameRow}`;
  }

  /** Assigning a column to itself suppresses its ON UPDATE CURRENT_TIMESTAMP. */
  private get joinedUpdate(): string {
    const assignments = this.info.columns
      .filter(({ generated }) => !generated)
      .map(({ name }) => this.quote(name))
      .filter((name) => !this.key.includes(name))
      .map((name) => `t.${name} = ${this.kept.includes(name) ? "p" : "t"}.${name}`);
    return `UPDATE ${this.rows} AS t JOIN ${this.saved} AS p ON ${this.isSameRow} SET ${assignments.join(", ")}`;
  }

  private get saved(): string {
    return `mqb_load_previous_${this.saves}`;
  }

  private get rows(): string {
    return this.info.ownRows ?? this.info.sql;
  }

  private get isSameRow(): string {
    return this.key.map((name) => `t.${name} = p.${name}`).join(" AND ");
  }
}
