import { eventually } from "@mqb/testkit";
import pg from "pg";
import {
  isAbandoned,
  newDatabaseName,
  quote,
  type SourceDatabase,
  StatementError,
  serverUrl,
  type Table,
  type Value,
} from "./database.ts";

const BYTEA = 17;
const TEXT_ARRAY = 1009;
const SYNTAX_ERROR = "42601";
const UNDEFINED_TABLE = "42P01";
const OBJECT_IN_USE = "55006";

const TABLES = `
  SELECT json_build_object(
    'name', c.relname,
    'columns', (SELECT coalesce(json_agg(json_build_object(
        'name', attname, 'type', format_type(atttypid, atttypmod), 'nullable', NOT attnotnull) ORDER BY attnum), '[]')
      FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped),
    'key', ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND attnum = ANY (k.conkey) ORDER BY attnum),
    'keyName', coalesce(k.conname, ''),
    'partitions', ARRAY(SELECT relname FROM pg_inherits JOIN pg_class p ON p.oid = inhrelid WHERE inhparent = c.oid ORDER BY 1),
    'parents', ARRAY(SELECT relname FROM pg_constraint JOIN pg_class p ON p.oid = confrelid WHERE conrelid = c.oid),
    'hasIdentity', NOT EXISTS (
      SELECT FROM pg_class p
      WHERE (p.oid = c.oid OR p.oid IN (SELECT relid FROM pg_partition_tree(c.oid))) AND p.relreplident <> 'f' AND NOT EXISTS (
        SELECT FROM pg_index
        WHERE indrelid = p.oid AND indimmediate AND (indisreplident OR indisprimary AND p.relreplident = 'd'))))
  FROM pg_class c LEFT JOIN pg_constraint k ON k.conrelid = c.oid AND k.contype = 'p'
  WHERE c.relnamespace = 'public'::regnamespace AND c.relkind IN ('r', 'p') AND NOT c.relispartition
  ORDER BY c.relname`;

function parserOf(oid: number): (text: string) => Value {
  if (oid === BYTEA) return pg.types.getTypeParser(oid);
  return oid === TEXT_ARRAY ? (text) => JSON.stringify(pg.types.getTypeParser(oid as number)(text)) : String;
}

/** PostgreSQL uses the same code for a well-formed change of an identity column's default or nullability. */
function isSyntaxError({ code, message }: pg.DatabaseError): boolean {
  return code === SYNTAX_ERROR && !message.endsWith("is an identity column");
}

async function connect(database?: string): Promise<pg.Client & AsyncDisposable> {
  const client = new pg.Client({
    connectionString: serverUrl("postgres", database),
    options: "-c timezone=UTC -c lock_timeout=60s",
    types: { getTypeParser: parserOf } as pg.CustomTypesConfig,
  });
  await client.connect();
  return Object.assign(client, { [Symbol.asyncDispose]: () => client.end() });
}

export async function createPostgres(): Promise<SourceDatabase> {
  const name = newDatabaseName();
  {
    await using admin = await connect();
    await admin.query(`CREATE DATABASE ${name}`);
  }
  const client = await connect(name);
  const execute = async (text: string): Promise<Value[][]> => {
    try {
      return (await client.query({ text, rowMode: "array" })).rows;
    } catch (error) {
      throw error instanceof pg.DatabaseError ? new StatementError(error, isSyntaxError(error)) : error;
    }
  };
  const qualified = (...names: string[]): string => names.map((part) => quote("postgres", part)).join(".");
  return {
    server: "postgres",
    name,
    schema: "public",
    url: serverUrl("postgres", name),
    execute,
    tables: async () => (await execute(TABLES)).map(([json]) => JSON.parse(json as string) as Table),
    rollback: () => rollback(client),
    async read(schema, table) {
      try {
        const text = `SELECT * FROM ${qualified(schema, table)}`;
        const { fields, rows } = await client.query({ text, rowMode: "array" });
        return { columns: fields.map((field) => field.name), rows };
      } catch (error) {
        if ((error as pg.DatabaseError).code === UNDEFINED_TABLE) return undefined;
        throw error;
      }
    },
    drop: async (schema, table) => void (await execute(`DROP TABLE IF EXISTS ${qualified(schema, table)}`)),
    async [Symbol.asyncDispose]() {
      await client.end();
      await dropDatabase(name);
    },
  };
}

async function rollback(client: pg.Client): Promise<void> {
  await client.query("ROLLBACK");
  const { rows } = await client.query("SELECT gid FROM pg_prepared_xacts WHERE database = current_database()");
  for (const { gid } of rows) await client.query(`ROLLBACK PREPARED '${gid}'`);
}

async function dropDatabase(name: string): Promise<void> {
  {
    await using client = await connect(name);
    await rollback(client);
  }
  await using admin = await connect();
  // Dropping a database drops its slots, but fails while one is active.
  await eventually(async () => {
    await admin.query("SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE database = $1", [name]);
    return admin.query(`DROP DATABASE IF EXISTS ${name} WITH (FORCE)`).catch((error: pg.DatabaseError) => {
      if (error.code !== OBJECT_IN_USE) throw error;
    });
  }, `dropping ${name}`);
}

export async function dropAbandonedPostgres(): Promise<void> {
  await using admin = await connect();
  const { rows } = await admin.query("SELECT datname FROM pg_database");
  for (const { datname } of rows) if (isAbandoned(datname)) await dropDatabase(datname);
}
