import type { SqlConnection, SqlDatabase } from "@mqb/sql/unstable";

/**
 * The connection on which a sink loads one table after another. Opening one, and filling the server's caches for it,
 * takes longer than the copy of a small table.
 */
export class CopyConnection {
  private readonly database: SqlDatabase;
  private connection: SqlConnection | undefined;

  constructor(database: SqlDatabase) {
    this.database = database;
  }

  async get(signal: AbortSignal): Promise<SqlConnection> {
    return (this.connection ??= await this.database.reserve(signal));
  }

  /** The next `get` opens a new connection. Never rejects. */
  async close(): Promise<void> {
    const { connection } = this;
    this.connection = undefined;
    await connection?.close().catch(() => {});
  }
}
