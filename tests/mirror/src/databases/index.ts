import type { Database, Server, SourceDatabase, SourceServer } from "./database.ts";
import { createMysql, dropAbandonedMysql } from "./mysql.ts";
import { createPostgres, dropAbandonedPostgres } from "./postgres.ts";
import { createSqlite } from "./sqlite.ts";

export function createSource(server: SourceServer): Promise<SourceDatabase> {
  return server === "postgres" ? createPostgres() : createMysql(server);
}

export function createTarget(server: Server): Promise<Database> {
  return server === "sqlite" ? createSqlite() : createSource(server);
}

/** Drops the databases and slots of runs whose process was killed. */
export async function dropAbandoned(servers: Iterable<Server>): Promise<void> {
  for (const server of new Set(servers)) {
    if (server === "postgres") await dropAbandonedPostgres();
    else if (server !== "sqlite") await dropAbandonedMysql(server);
  }
}
