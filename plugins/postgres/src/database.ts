import {
  followColumns,
  IDLE_LEASE_SECONDS,
  OWNER_MARK,
  quoteIdentifier,
  requiringTable,
  type SqlDatabase,
  type TableInfo,
  type TableName,
} from "@mqb/sql/unstable";
import type pg from "pg";
import { describe as describeTable, resolve } from "./catalog.ts";
import { copyIn } from "./client/copy.ts";
import { alter, locksTable } from "./client/ddl.ts";
import type { Connections } from "./client/pool.ts";
import { execute, raw } from "./client/query.ts";
import { reserve } from "./client/reserve.ts";
import { postgresType } from "./column-types.ts";
import { dialect } from "./dialect/dialect.ts";
import { copyInto, prepareColumns, prepareTemplate } from "./sink/insert.ts";
import { keyedTable } from "./sink/keyed-table.ts";
import { startLoad } from "./sink/load.ts";
import { prepareLookup } from "./sink/lookup.ts";
import { readDefaults } from "./sink/optional-columns.ts";
import { schemaVersions } from "./sink/schema-versions.ts";
import { traitsOf } from "./sink/traits.ts";
import { openOutbox } from "./source/outbox.ts";
import { preparePages, prepareScan } from "./source/pages.ts";
import { openQueue } from "./source/queue.ts";
import { openSelectedQueue } from "./source/selected-queue.ts";

const TOO_MANY_COLUMNS = "54011";
/** The end of the name in a CREATE statement. */
const CREATED_NAME = /([^\s."(]*)"?(?: ?\(| ON | AS |$)/;

export function postgresDatabase(pool: Connections): SqlDatabase {
  const describe = (table: TableName, signal?: AbortSignal): Promise<TableInfo | undefined> =>
    pool.use((client) => describeTable(client, table), signal);
  const existing = requiringTable(describe, pool.target);
  return {
    dialect,
    target: pool.target,
    describe,
    traits: (table) => pool.use((client) => traitsOf(client, table)),
    exists: async (table) => (await pool.use((client) => resolve(client, table))) !== undefined,
    schemaVersions: (tables, signal) => pool.use((client) => schemaVersions(client, tables), signal),
    async createQueueTable(table) {
      if (await describe(table)) return;
      const name = [table.schema, table.table]
        .filter((part) => part !== undefined)
        .map(folded)
        .join(".");
      const index = folded(`idx_${table.table}_locked_until`);
      await pool.transaction(async (client) => {
        await lockForDdl(client, table.table);
        await client.query(
          `CREATE TABLE IF NOT EXISTS ${name} (id BIGSERIAL PRIMARY KEY, payload BYTEA NOT NULL, locked_until TIMESTAMPTZ, created_at TIMESTAMPTZ DEFAULT now())`,
        );
        await client.query(`CREATE INDEX IF NOT EXISTS ${index} ON ${name} (locked_until)`);
      });
    },
    async createSchema(name) {
      // IF NOT EXISTS would require the CREATE privilege even for a schema that exists.
      const exists = async (client: pg.PoolClient) =>
        (await raw(client, "SELECT 1 FROM pg_namespace WHERE nspname = $1", [name])).rowCount > 0;
      if (await pool.use(exists)) return false;

      return await pool.transaction(async (client) => {
        await lockForDdl(client, name);
        if (await exists(client)) return false;
        await client.query(`CREATE SCHEMA ${quoteIdentifier(name)}`);
        return true;
      });
    },
    schemaDialect: async () => ({
      quote: quoteIdentifier,
      // A comment would need a second statement.
      ownerMark: { element: `, CONSTRAINT ${OWNER_MARK} CHECK (true)` },
      nameProblem: (name) => (Buffer.byteLength(name) > 63 ? "the name is longer than 63 bytes" : undefined),
      systemColumns: ["tableoid", "xmin", "cmin", "xmax", "cmax", "ctid"],
      maxColumns: 1600,
      // Dropped columns count toward the limit.
      rejectsColumns: (error) => (error as { cause?: { code?: unknown } }).cause?.code === TOO_MANY_COLUMNS,
      columnType: (type, native) => native ?? postgresType(type),
      hasUnboundedDecimal: true,
      async changeType(table, column, type) {
        const name = quoteIdentifier(column);
        const using = type === "jsonb" ? ` USING to_jsonb(${name})` : "";
        await alter(pool, `ALTER TABLE ${table} ALTER ${name} TYPE ${type}${using}`);
      },
      lockForWriting: (table) => `LOCK TABLE ${table} IN SHARE ROW EXCLUSIVE MODE`,
      async alterWithin(sql, seconds) {
        await pool.transaction(async (client) => {
          await client.query(`SET LOCAL lock_timeout = '${seconds}s'`);
          await client.query(sql);
        });
      },
    }),
    async prepareInsert(plan, signal) {
      if (plan.kind === "template")
        return prepareTemplate(pool, plan, plan.copy && (await existing(plan.copy.table, signal)), signal);
      if (!plan.optional) return prepareColumns(pool, plan);

      const optional = plan.columns.slice(-plan.optional.count);
      return prepareColumns(pool, plan, await pool.use((client) => readDefaults(client, plan.table, optional), signal));
    },
    copyLines: (table, columns, lines, signal) =>
      pool.use((client) => copyIn(client, copyInto(table, columns), lines), signal),
    prepareLookup: (query, options, signal) => prepareLookup(pool, query, options, signal),
    keyedTable: (table, key) => keyedTable(pool, table, key),
    async preparePages(source) {
      const empty = `SELECT * FROM ${(await existing(source.table)).sql} LIMIT 0`;
      return followColumns(
        async (signal) => JSON.stringify((await pool.use((client) => raw(client, empty), signal)).fields),
        async () => preparePages(pool, source, await existing(source.table)),
      );
    },
    startLoad,
    outbox: async (source) => openOutbox(pool, source),
    prepareScan: (source) => prepareScan(pool, source),
    async queue(table, select) {
      const info = await existing(table);
      return select === undefined ? openQueue(pool, info) : openSelectedQueue(pool, info, select);
    },
    execute(sql, values, signal) {
      if (values.length === 0 && locksTable(sql)) return alter(pool, sql, signal).then(() => []);
      // The statement may write the lease in a checkpoint table.
      if (!/^CREATE /.test(sql)) return pool.use((client) => execute(client, sql, values), signal, IDLE_LEASE_SECONDS);
      return pool.transaction(async (client) => {
        await lockForDdl(client, CREATED_NAME.exec(sql)?.[1] ?? "");
        return execute(client, sql, values);
      });
    },
    supportsArrays: true,
    transaction: (work) => pool.transaction((client) => work((sql, values) => execute(client, sql, values))),
    lockWait: () => pool.lockWait(),
    reserve: async () => reserve(pool.single(), postgresDatabase),
    close: () => pool.close(),
  };
}

/**
 * Serializes the creation of objects with one name, because concurrent CREATE statements conflict in the catalog even
 * with IF NOT EXISTS. The lock lasts until the transaction ends, so it must not cover other names.
 */
async function lockForDdl(client: pg.PoolClient, name: string): Promise<void> {
  const lastWord = name
    .toLowerCase()
    .split(/[\s."]/)
    .at(-1);
  await raw(client, "SELECT pg_advisory_xact_lock(hashtext('mqb creates'), hashtext($1))", [lastWord]);
}

function folded(name: string): string {
  return quoteIdentifier(name.toLowerCase());
}
