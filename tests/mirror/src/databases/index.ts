import { createClickHouse } from "../documents/clickhouse.ts";
import { createIndex } from "../documents/elasticsearch.ts";
import { createMeilisearch } from "../documents/meilisearch.ts";
import { createMongoDb } from "../documents/mongodb.ts";
import type { Database, Server, SourceDatabase, SourceServer } from "./database.ts";
import { createMysql, dropAbandonedMysql } from "./mysql.ts";
import { createPostgres, dropAbandonedPostgres } from "./postgres.ts";
import { createSqlite } from "./sqlite.ts";

export function createSource(server: SourceServer): Promise<SourceDatabase> {
  return server === "postgres" ? createPostgres() : createMysql(server);
}

const TARGET_FACTORIES: Record<Server, () => Promise<Database>> = {
  postgres: createPostgres,
  mariadb: () => createMysql("mariadb"),
  mysql8: () => createMysql("mysql8"),
  sqlite: createSqlite,
  mongodb: createMongoDb,
  elasticsearch: () => createIndex("elasticsearch"),
  opensearch: () => createIndex("opensearch"),
  meilisearch: createMeilisearch,
  clickhouse: createClickHouse,
};

export function createTarget(server: Server): Promise<Database> {
  return TARGET_FACTORIES[server]();
}

/** Drops the SQL databases and slots of runs whose process was killed. */
export async function dropAbandoned(servers: Iterable<Server>): Promise<void> {
  for (const server of new Set(servers)) {
    if (server === "postgres") await dropAbandonedPostgres();
    else if (server === "mariadb" || server === "mysql8") await dropAbandonedMysql(server);
  }
}
