import { randomBytes } from "node:crypto";
import {
  type Coercion,
  type ColumnInfo,
  quoteIdentifier,
  sqlErrors,
  type TableInfo,
  type TableName,
} from "@mqb/sql/unstable";
import type pg from "pg";
import { COPIES_AS_INSERTS } from "./client/copy.ts";
import { isBehindPooler, preparedRows, rawRows } from "./client/query.ts";
import { neutralType } from "./column-types.ts";
import type { PgType } from "./convert.ts";

/** A type's qualified name, with and without quoting. */
const quotedTypeName = (alias: string, namespace: string): string =>
  `quote_ident(${namespace}.nspname) || '.' || quote_ident(${alias}.typname)`;
const plainTypeName = (alias: string, namespace: string): string => `${namespace}.nspname || '.' || ${alias}.typname`;

/** Selects one type by its index. A join may scan `pg_type` instead, which has two rows for each table. */
const typeWith = (oid: string): string => `LATERAL (SELECT * FROM pg_type WHERE oid = ${oid} LIMIT 1)`;

/** Resolves nested domains to their base type, and the type modifier that one of them declares. */
const baseType = (alias: string): string => `(
  WITH RECURSIVE chain AS (
    SELECT ${alias}.oid, ${alias}.typtype, ${alias}.typbasetype, ${alias}.typtypmod
    UNION ALL SELECT u.oid, u.typtype, u.typbasetype, greatest(chain.typtypmod, u.typtypmod)
    FROM chain, ${typeWith("chain.typbasetype")} u WHERE chain.typtype = 'd'
  )
  SELECT u.*, chain.typtypmod AS modifier FROM chain, ${typeWith("chain.oid")} u WHERE chain.typtype <> 'd'
)`;

/** `attributes` has the columns of `pg_attribute`. An array of a domain is declared as an array of its base type. */
const columnsOf = (attributes: string): string => `
SELECT a.attname, ${quotedTypeName("t", "tn")}, ${plainTypeName("b", "bn")},
  a.attgenerated <> '', a.attidentity = 'a', format_type(coalesce(e.typarray, b.oid), greatest(a.atttypmod, b.modifier, e.modifier)),
  a.attnotnull, coalesce(e.typarray, b.oid) < 10000, b.typcategory = 'A', 1000::money::text, current_setting('server_version_num'),
  a.atthasdef
FROM (${attributes}) a
CROSS JOIN ${typeWith("a.atttypid")} t
JOIN pg_namespace tn ON tn.oid = t.typnamespace
CROSS JOIN LATERAL ${baseType("t")} b
JOIN pg_namespace bn ON bn.oid = b.typnamespace
LEFT JOIN ${typeWith("b.typelem")} d ON d.typtype = 'd'
LEFT JOIN LATERAL ${baseType("d")} e ON e.typarray <> 0
ORDER BY a.attnum`;

/** The subquery hides the table from the planner, which then keeps one plan for all tables. */
const TABLE_ATTRIBUTES =
  "SELECT * FROM pg_attribute WHERE attrelid = (SELECT $1::text::regclass) AND attnum > 0 AND NOT attisdropped";
const QUERY_ATTRIBUTES = `
SELECT *, ''::text AS attgenerated, ''::text AS attidentity, false AS attnotnull, false AS atthasdef
FROM unnest($1::text[], $2::oid[], $3::int[]) WITH ORDINALITY AS q(attname, atttypid, atttypmod, attnum)`;

/** The table `c` with one of the two `candidateNames` in `$1` and `$2`. The first column tells whether it is the first. */
export const namedTable = (columns: string): string => `
SELECT to_regclass($1) IS NOT NULL, ${columns}
FROM pg_class c WHERE oid = (SELECT coalesce(to_regclass($1), to_regclass($2)))`;

/** Each unique index as `[isPrimary, columns]`, the primary key first. An expression has an empty name. */
const KEYS = `(
  SELECT json_agg(json_build_array(i.indisprimary, ARRAY(
    SELECT coalesce((SELECT attname::text FROM pg_attribute WHERE attrelid = c.oid AND attnum = k.attnum), '')
    FROM unnest(i.indkey::int[]) WITH ORDINALITY AS k(attnum, n) WHERE k.n <= i.indnkeyatts ORDER BY k.n
  )) ORDER BY i.indisprimary DESC, i.indexrelid)
  FROM pg_index i WHERE i.indrelid = c.oid AND i.indisunique AND i.indpred IS NULL AND i.indisvalid)`;

/** See `TableInfo.hasIndependentRows`. The internal triggers implement foreign keys. */
const HAS_INDEPENDENT_ROWS = `NOT relhasrules
  AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND NOT tgisinternal)
  AND NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND (confrelid = c.oid OR contype = 'x'))
  AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisunique AND indpred IS NOT NULL)`;

/**
 * See `TableInfo.takesConcurrentUpserts`. Foreign keys in either direction have triggers. A function in a policy, a
 * constraint or a domain may read other rows, and a default that calls one may depend on when it runs. Every upsert has
 * values for the key, so its defaults do not matter. Serializable transactions could fail each other.
 */
const TAKES_CONCURRENT_UPSERTS = String.raw`relkind = 'r' AND NOT relhasrules AND NOT relrowsecurity
  AND current_setting('default_transaction_isolation') <> 'serializable'
  AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid)
  AND (SELECT count(*) FROM pg_index WHERE indrelid = c.oid AND (indisunique OR indisexclusion)) = 1
  AND NOT EXISTS (
    SELECT FROM pg_constraint k JOIN pg_depend ON classid = k.tableoid AND objid = k.oid
    WHERE conrelid = c.oid AND refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass))
  AND NOT EXISTS (
    SELECT FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
    WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND (
      (SELECT typtype FROM pg_type WHERE oid = atttypid) = 'd'
      OR (attidentity <> '' OR pg_get_expr(adbin, adrelid) ~ '[\w"]\(|CURRENT_|LOCALTIME') AND NOT EXISTS (
        SELECT FROM pg_index WHERE indrelid = c.oid AND indisunique AND attnum = ANY (indkey[:indnkeyatts - 1]))))`;

/**
 * See `ColumnInfo.optionalIn`. The defaults of a view or foreign table are not all in the catalog, and a rule would
 * repeat their expressions. A trigger for UPDATE OF also fires if a column is assigned its own value.
 */
const OPTIONAL_IN = `CASE WHEN relkind NOT IN ('r', 'p') OR relhasrules THEN NULL
  WHEN EXISTS (SELECT FROM pg_trigger WHERE tgattr <> '' AND (
    tgrelid = c.oid OR (c.relkind = 'p' AND c.oid IN (SELECT pg_partition_ancestors(tgrelid))))) THEN 'inserts'
  ELSE 'upserts' END`;

/** Rows that omit these get their own statement, so that the rejection of another row uses up no values of the sequence. */
const SEQUENCE_COLUMNS = `to_json(ARRAY(
  SELECT attname FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
  WHERE attrelid = c.oid AND NOT attisdropped AND (attidentity <> '' OR pg_get_expr(adbin, adrelid) LIKE 'nextval(%')))`;

/** The server rejects ON CONFLICT even if the rule is disabled. */
const FEATURES = namedTable(`${KEYS}, ${OPTIONAL_IN}, ${SEQUENCE_COLUMNS},
  EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND contype = 'f'), relkind = 'r' AND relhassubclass,
  relkind <> 'v' AND EXISTS (SELECT FROM pg_rewrite WHERE ev_class = c.oid AND ev_type = '2')
    OR EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary AND NOT indimmediate),
  ${COPIES_AS_INSERTS}, ${HAS_INDEPENDENT_ROWS}, ${TAKES_CONCURRENT_UPSERTS}`);

/**
 * Describes a table or view. Tries the exact name first, and then its lowercase form. A name without a schema is
 * resolved through the search path.
 */
export async function describe(client: pg.ClientBase, name: TableName): Promise<TableInfo | undefined> {
  const candidates = candidateNames(name);
  const [row] = await preparedRows(client, FEATURES, candidates);
  if (!row) return undefined;

  const [isExact, keyList, optionalIn, sequenceList, ...flags] = row;
  const sql = candidates[isExact === "t" ? 0 : 1];
  const [
    hasForeignKeys = false,
    isInherited,
    rejectsUpserts = false,
    copiesAsInserts = false,
    hasIndependentRows = false,
    takesConcurrentUpserts = false,
  ] = flags.map((value) => value === "t");
  const keys = JSON.parse(keyList ?? "[]") as [isPrimary: boolean, columns: string[]][];
  const uniqueKeys = keys.map(([, names]) => names);
  const primaryKey = keys.find(([isPrimary]) => isPrimary)?.[1] ?? [];
  const ownRows = isInherited ? `ONLY ${sql}` : undefined;
  const fromSequences = JSON.parse(sequenceList!) as string[];
  const columns = (await tableColumns(client, sql)).map((column): ColumnInfo => {
    if (optionalIn == null || fromSequences.includes(column.name)) return column;
    return { ...column, optionalIn: optionalIn === "upserts" ? "upserts" : "inserts" };
  });
  return {
    sql,
    hasForeignKeys,
    hasIndependentRows,
    // A pooler may have only one connection to the server.
    takesConcurrentUpserts: takesConcurrentUpserts && !isBehindPooler(client),
    ownRows,
    rejectsUpserts,
    copiesAsInserts,
    columns,
    uniqueKeys,
    primaryKey,
  };
}

/** @param table The quoted name. */
export function tableColumns(client: pg.ClientBase, table: string): Promise<ColumnInfo[]> {
  return readColumns(client, TABLE_ATTRIBUTES, [table]);
}

/** Returns the OID of each column's type. */
export async function columnTypes(client: pg.ClientBase, { sql }: TableInfo): Promise<Map<string, number>> {
  const rows = await rawRows(client, `SELECT attname, atttypid FROM (${TABLE_ATTRIBUTES}) a`, [sql]);
  return new Map(rows.map(([name, type]) => [name!, Number(type)]));
}

/** Describes the result of a query without running it. */
export async function describeQuery(
  client: pg.ClientBase,
  query: string,
): Promise<{ table: TableInfo; types: Map<string, number> }> {
  const sql = `(${query}\n)`;
  const { fields } = await client
    .query(`SELECT * FROM ${sql} AS mqb_row LIMIT 0`)
    .catch((cause: Error & { code?: string }) => {
      if (!/^(?:0A|22|3F|42)/.test(cause.code ?? "")) throw cause;
      throw sqlErrors.STATEMENT({ field: "query", reason: cause.message }, { cause });
    });
  const attributes = (["name", "dataTypeID", "dataTypeModifier"] as const).map((key) =>
    fields.map((field) => field[key]),
  );
  return {
    table: { sql, columns: await readColumns(client, QUERY_ATTRIBUTES, attributes), uniqueKeys: [] },
    types: new Map(fields.map(({ name, dataTypeID }) => [name, dataTypeID])),
  };
}

async function readColumns(
  client: pg.ClientBase,
  attributes: string,
  values: readonly unknown[],
): Promise<ColumnInfo[]> {
  return (await preparedRows(client, columnsOf(attributes), values)).map(
    ([
      column,
      type,
      base,
      generated,
      identity,
      declared,
      notNull,
      builtIn,
      isArray,
      thousand,
      version,
      hasDefault,
    ]): ColumnInfo => ({
      name: column!,
      type: type!,
      base: base!,
      neutral: neutralType(declared!),
      portableType: portableTypeOf(declared!, builtIn === "t", isArray === "t"),
      notNull: notNull === "t",
      defaultSql: hasDefault === "t" ? "DEFAULT" : undefined,
      generated: generated === "t",
      identity: identity === "t",
      coercion: coercionOf(declared!, thousand!, Number(version)),
    }),
  );
}

/**
 * @param thousand 1000 in the format of `lc_monetary`, such as `$1,000.00`.
 * @param version The server's `server_version_num`.
 */
function coercionOf(declared: string, thousand: string, version: number): Coercion | undefined {
  if (declared.endsWith("[]")) {
    const element = coercionOf(declared.slice(0, -2), thousand, version);
    return element && element.type !== "json" && element.type !== "integer" ? { type: "array", element } : undefined;
  }
  if (declared === "money") {
    const [, point, fraction = ""] = /1(?:\D*0){3}(\D)(0+)$/.exec(thousand.replace(/\D+$/, "")) ?? [];
    // A currency without a fraction shows only the thousands separator.
    const moneyPoint = point ?? (thousand.includes("1.0") ? "," : ".");
    return { type: "decimal", scale: fraction.length, moneyPoint };
  }
  const scale = /(-?\d+)\)/.exec(declared)?.[1];
  if (/^numeric\(.*\)$/.test(declared)) return { type: "decimal", scale: Number(scale) };
  if (declared.endsWith(" time zone"))
    return {
      type: "time",
      scale: Number(scale ?? 6),
      dropsZone: declared.includes("without"),
      dropsDate: !declared.startsWith("timestamp"),
    };
  if (/^jsonb?$/.test(declared)) return { type: "json", strings: "keep" };
  if (/^character(?: varying)?\(\d+\)$/.test(declared))
    return { type: "string", length: Number(scale), padded: !declared.includes("varying") };
  if (/^interval(?:$|[ (])/.test(declared)) return { type: "interval", scale: Number(scale ?? 6) };
  if (declared === '"char"') return { type: "byte", readsEscapes: version >= 150_000 };
  if (declared === "name") return { type: "string", length: 63, padded: false };
  if (/^(?:smallint|integer|bigint)$/.test(declared)) return { type: "integer" };
  if (declared === "real") return { type: "float32" };
  if (declared === "double precision") return { type: "float64" };
  return declared === "date" ? { type: "date" } : undefined;
}

/** The quoted names under which a table is looked up, in order. */
export function candidateNames({ schema, table, exact }: TableName): [exact: string, folded: string] {
  const quoted = (fold: boolean): string =>
    [schema, table]
      .filter((part) => part !== undefined)
      .map((part) => quoteIdentifier(fold ? part.toLowerCase() : part))
      .join(".");
  return [quoted(false), quoted(!exact)];
}

/** Returns the quoted name of an existing table. */
export async function resolve(client: pg.ClientBase, name: TableName): Promise<string | undefined> {
  for (const candidate of new Set(candidateNames(name))) {
    const [row] = await preparedRows(client, "SELECT to_regclass($1)::text", [candidate]);
    if (row?.[0] != null) return candidate;
  }
  return undefined;
}

/** Returns the parameter types that the server infers for a statement. */
export async function parameterTypes(client: pg.ClientBase, sql: string): Promise<PgType[]> {
  // Behind a pooler, a statement left by a failed call stays on the server connection.
  const name = `mqb_types_${randomBytes(8).toString("hex")}`;
  await client.query(`PREPARE ${name} AS ${sql}`);
  try {
    const rows = await rawRows(
      client,
      `SELECT ${quotedTypeName("t", "tn")}, ${plainTypeName("b", "bn")}
       FROM pg_prepared_statements s
       JOIN LATERAL unnest(s.parameter_types::oid[]) WITH ORDINALITY AS p(type, n) ON true
       JOIN pg_type t ON t.oid = p.type
       JOIN pg_namespace tn ON tn.oid = t.typnamespace
       CROSS JOIN LATERAL ${baseType("t")} b
       JOIN pg_namespace bn ON bn.oid = b.typnamespace
       WHERE s.name = $1 ORDER BY p.n`,
      [name],
    );
    return rows.map(([type, base]) => ({ sql: type!, base: base! }));
  } finally {
    await client.query(`DEALLOCATE ${name}`);
  }
}

/** Converts the server's rejection of a configured statement to a `config` error that names the option. */
export async function validateStatement<T>(prepared: Promise<T>, field: string): Promise<T> {
  try {
    return await prepared;
  } catch (cause) {
    const { code, message } = cause as { readonly code?: unknown; readonly message: string };
    if (!/^(?:0A|22|42)/.test(String(code))) throw cause;
    throw sqlErrors.STATEMENT({ field, reason: message }, { cause });
  }
}

/** Enums, composite types and extension types may not exist in another database. */
function portableTypeOf(declared: string, isBuiltIn: boolean, isArray: boolean): string | undefined {
  if (isBuiltIn) return declared;
  return isArray ? "text[]" : undefined;
}
