import { consumeOf, type MirrorTable, type TablePart } from "@mqb/cdc";
import { TablePatterns } from "@mqb/sql/unstable";
import type pg from "pg";
import { lastRows, rawRows } from "../../client/query.ts";
import { type CdcConfig, mirrorsPublication } from "../config.ts";
import type { PublishedTable } from "./catalog.ts";
import { findPublishedTables, type Membership, type PublishedTables } from "./published-tables.ts";

/** A table that the `tables` option selects. */
export interface SelectedTable extends PublishedTable, MirrorTable {
  readonly oid: string;
  readonly isUnlogged: boolean;
  /** Its leaf partitions, by their oids. */
  readonly partitions: ReadonlyMap<string, TablePart>;
  /** Differs between two reads of the catalog if the table was replaced or altered in between. */
  readonly definition: string;
  /** Set for a mirror over a publication that mqb only reads. */
  readonly membership?: Membership | undefined;
}

export interface Selection {
  readonly tables: SelectedTable[];
  readonly patterns: TablePatterns;
  /** The patterns that select no table. */
  readonly unmatched: readonly string[];
  /** Set for a mirror over a publication that mqb only reads. */
  readonly published: PublishedTables | undefined;
}

interface Details {
  readonly oid: string;
  readonly schema: string;
  readonly table: string;
  readonly isPartitioned: boolean;
  readonly isUnlogged: boolean;
  /** `relreplident`: default, full, index or nothing. */
  readonly identity: "d" | "f" | "i" | "n";
  readonly keyConstraint: string | null;
  readonly versions: NonNullable<MirrorTable["versions"]>;
  /** The enum labels and the attributes of composite types that the columns can contain. */
  readonly typeParts: readonly TablePart[];
  readonly serverVersion: number;
  /** See `CATALOG_POSITION`. */
  readonly position: string;
  readonly columns: readonly {
    readonly name: string;
    readonly type: number;
    readonly definition: string;
    readonly isGenerated: boolean;
    readonly hasData: boolean;
  }[];
  readonly primaryKey: readonly string[] | null;
  readonly identityIndex: readonly string[] | null;
  readonly partitions: readonly (TablePart & {
    readonly oid: string;
    readonly identity: string;
    readonly isUnlogged: boolean;
  })[];
  /** The number of updated and deleted rows, from the cumulative statistics. */
  readonly modified: number;
  /** 0 if there are no statistics. */
  readonly estimatedRows: number;
}

const TABLES = `
SELECT c.oid, n.nspname, c.relname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind IN ('r', 'p') AND NOT c.relispartition AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'`;

/** A deferrable key can hold duplicates during a transaction, and the server does not accept it as an identity. */
const indexColumns = (flag: string): string => `(
  SELECT json_agg(a.attname ORDER BY k.n) FROM pg_index x
  JOIN LATERAL unnest(x.indkey::int[]) WITH ORDINALITY AS k(attnum, n) ON k.n <= x.indnkeyatts
  JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum = k.attnum
  WHERE x.indrelid = c.oid AND x.${flag} AND x.indimmediate AND x.indisvalid)`;

/**
 * Follows domains, arrays and composite types. `xmin` reveals a label that was renamed and got its name back. `LIMIT 1`
 * keeps the planner from scanning a whole catalog for each table.
 */
const TYPE_PARTS = `(
  WITH RECURSIVE used (oid) AS (
    SELECT c.reltype
    UNION SELECT nested.oid FROM used, LATERAL (SELECT * FROM pg_type WHERE oid = used.oid LIMIT 1) u, LATERAL (
      SELECT u.typbasetype UNION ALL SELECT u.typelem
      UNION ALL SELECT atttypid FROM pg_attribute WHERE attrelid = u.typrelid AND attnum > 0) nested (oid))
  SELECT coalesce(json_agg(json_build_object('definition', definition, 'hasData', has_data) ORDER BY definition), '[]') FROM (
    SELECT concat_ws(' ', 'label', e.oid, e.xmin, e.enumlabel), false FROM pg_enum e
    WHERE e.enumtypid = ANY (ARRAY(SELECT oid FROM used))
    UNION ALL SELECT concat_ws(' ', 'attribute', a.attrelid, a.attnum, a.atttypid, a.attname), true
    FROM pg_type u JOIN pg_attribute a ON a.attrelid = u.typrelid AND a.attnum > 0
    WHERE u.oid = ANY (ARRAY(SELECT oid FROM used)) AND u.oid <> c.reltype) part (definition, has_data))`;

/**
 * A partition with new storage may have been filled and truncated, and the log may have only the inserts. Reading the
 * size would wait for a migration, which may itself be waiting for the mirror's snapshot.
 */
const PARTITION_HAS_DATA = `CASE
  WHEN p.relfilenode <> p.oid THEN true
  WHEN p.oid IN (SELECT relation FROM pg_locks WHERE mode = 'AccessExclusiveLock') THEN true
  ELSE coalesce(pg_relation_size(p.oid), 0) > 0 END`;

/** Not before any commit that the query sees. A standby shows a commit just before it counts it as replayed. */
const CATALOG_POSITION = `CASE WHEN pg_is_in_recovery() THEN greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
  ELSE pg_current_wal_insert_lsn() END`;

/**
 * Changes with every `ALTER COLUMN … TYPE`, which updates the column's row and recreates its default. The default is the
 * better sign, because `VACUUM FULL` also updates the row of a column that was added with one.
 */
const COLUMNS_VERSION = `(
  SELECT coalesce(sum(coalesce(d.oid::bigint, a.xmin::text::bigint)), 0)::text
  FROM pg_attribute a LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum
  WHERE a.attrelid = c.oid AND a.attnum > 0)`;

/** `reltuples` is not positive until the table is analyzed. */
const estimatedRows = (table: string): string =>
  `CASE WHEN ${table}.reltuples > 0 THEN ${table}.reltuples::bigint ELSE pg_stat_get_live_tuples(${table}.oid) END`;

const DETAILS = `
SELECT json_build_object(
  'oid', c.oid::text, 'schema', n.nspname, 'table', c.relname, 'isPartitioned', c.relkind = 'p',
  'isUnlogged', c.relpersistence <> 'p', 'identity', c.relreplident, 
  'keyConstraint', (SELECT oid::text FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p'),
  'serverVersion', current_setting('server_version_num')::int,
  'position', ((${CATALOG_POSITION}) - '0/0')::text,
  'versions', json_build_object('storage', c.relfilenode::text, 'columns', ${COLUMNS_VERSION}),
  'typeParts', ${TYPE_PARTS},
  'primaryKey', ${indexColumns("indisprimary")},
  'identityIndex', ${indexColumns("indisreplident")},
  'columns', (
    SELECT coalesce(json_agg(json_build_object(
      'name', a.attname, 'type', a.atttypid::bigint, 'isGenerated', a.attgenerated <> '',
      'definition', concat_ws(' ', a.attnum, a.atttypid, a.atttypmod, a.attgenerated, a.attname),
      'hasData', a.atthasdef OR a.atthasmissing OR a.attnotnull OR ct.typdefault IS NOT NULL) ORDER BY a.attnum), '[]')
    FROM pg_attribute a JOIN pg_type ct ON ct.oid = a.atttypid
    WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped),
  'partitions', leaves.list,
  'estimatedRows', coalesce(leaves.estimate, ${estimatedRows("c")}),
  'modified', leaves.modified + pg_stat_get_tuples_updated(c.oid) + pg_stat_get_tuples_deleted(c.oid))
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace,
LATERAL (
  WITH RECURSIVE tree AS (
    SELECT inhrelid, xmin::text AS attached FROM pg_inherits WHERE inhparent = c.oid AND c.relkind = 'p'
    UNION ALL SELECT i.inhrelid, tree.attached || ' ' || i.xmin::text FROM pg_inherits i JOIN tree ON i.inhparent = tree.inhrelid)
  SELECT coalesce(json_agg(json_build_object(
      'definition', concat_ws(' ', 'partition', p.oid, p.relfilenode, tree.attached), 'hasData', ${PARTITION_HAS_DATA},
      'oid', p.oid::text, 'identity', p.relreplident, 'isUnlogged', p.relpersistence <> 'p' OR p.relkind = 'f') ORDER BY p.oid), '[]') AS list,
    coalesce(sum(pg_stat_get_tuples_updated(p.oid) + pg_stat_get_tuples_deleted(p.oid)), 0) AS modified,
    sum(${estimatedRows("p")}) AS estimate
  FROM tree JOIN LATERAL (SELECT * FROM pg_class WHERE oid = tree.inhrelid LIMIT 1) p ON p.relkind <> 'p') leaves`;

/** A mirror with `publication` selects among the tables of that publication, by default all of them. */
export async function findSelectedTables(
  client: pg.ClientBase,
  config: CdcConfig,
  filter: (table: { readonly schema: string; readonly table: string }) => boolean = () => true,
): Promise<Selection> {
  const [[defaultSchema] = []] = await rawRows(client, "SELECT current_schema()");
  const patterns = new TablePatterns(config.tables ?? "*.*", defaultSchema ?? "public");
  const published = mirrorsPublication(config)
    ? await findPublishedTables(client, config.publication, config.url)
    : undefined;
  const all =
    published?.members ??
    (await rawRows(client, TABLES)).map(([oid, schema, table]) => ({ oid, schema: schema!, table: table! }));
  const oids = all.filter((table) => patterns.matches(table) && filter(table)).map(({ oid }) => oid);
  // The server would compile the query from about 50 tables on, which takes seconds.
  const rows = await lastRows(client, `SET LOCAL jit = off; ${DETAILS} WHERE c.oid = ANY ('{${oids.join()}}'::oid[])`);
  const memberships = new Map(published?.members.map(({ oid, membership }) => [oid, membership]));
  // Only the log lacks generated columns.
  const readsGenerated = consumeOf(config) === "snapshot" && !config.omit_generated_columns;
  const tables = rows.map(([json]) => {
    const table = toTable(JSON.parse(json!) as Details, readsGenerated);
    const membership = memberships.get(table.oid);
    return membership ? asMember(table, membership) : table;
  });
  return { tables, patterns, unmatched: config.tables == null ? [] : patterns.unmatched(all), published };
}

/** An existing publication has all updates and deletes that the server accepts, so none has to be counted. */
function asMember(table: SelectedTable, membership: Membership): SelectedTable {
  return {
    ...table,
    membership,
    parts: [...table.parts, { definition: membership.definition, hasData: true }],
    definition: `${table.definition} ${membership.definition}`,
    unloggedChanges: undefined,
  };
}

function toTable(details: Details, readsGenerated: boolean): SelectedTable {
  const { oid, schema, table, isPartitioned, position } = details;
  const partitions = details.partitions.map((part) => ({ ...part, emptyAt: part.hasData ? undefined : position }));
  const usableKey = identityKey(details);
  const lacksIdentity = usableKey === undefined;
  const key = usableKey ?? [];
  const isFull = !lacksIdentity && details.identity === "f";
  const columns = details.columns.filter(({ isGenerated }) => readsGenerated || !isGenerated);
  // With REPLICA IDENTITY FULL, the log does not show that the primary key was missing for a while.
  const keyConstraint = isFull ? details.keyConstraint : "";
  const parts: TablePart[] = [
    { definition: `table ${oid} ${JSON.stringify(key)} ${keyConstraint}`, hasData: true },
    // A generated column is not copied, but it keeps its values when it becomes an ordinary one.
    ...details.columns,
    // The log has no events for rows that come or go with a partition.
    ...partitions,
    ...details.typeParts,
  ];
  return {
    oid,
    schema,
    table,
    isPartitioned,
    isFull,
    lacksIdentity,
    isUnlogged: details.isUnlogged || partitions.some(({ isUnlogged }) => isUnlogged),
    filter: undefined,
    primaryKey: key,
    hasKey: key.length > 0,
    estimatedRows: details.estimatedRows || undefined,
    columns: columns.map(({ name, type }) => ({ name, type, isKey: isFull || key.includes(name) })),
    omittedColumns: details.columns.filter((column) => !columns.includes(column)).map(({ name }) => name),
    partitions: new Map(partitions.map((partition) => [partition.oid, partition])),
    parts,
    definition: JSON.stringify(parts.map(({ definition }) => definition)),
    unloggedChanges: lacksIdentity ? details.modified : undefined,
    versions: details.versions,
  };
}

/**
 * The columns that identify a row in updates and deletes; empty for REPLICA IDENTITY FULL without a primary key.
 * Returns `undefined` if publishing updates and deletes could make the server reject them.
 */
function identityKey(details: Details): readonly string[] | undefined {
  const { identity, primaryKey, isPartitioned, partitions, columns, serverVersion } = details;
  const key = { d: primaryKey, f: primaryKey ?? [], i: details.identityIndex, n: null }[identity];
  if (key === null) return undefined;
  // PostgreSQL 18 rejects updates if the identity includes a generated column that is not published.
  const includesAll =
    serverVersion >= 180_000 && [details, ...partitions].some((candidate) => candidate.identity === "f");
  if (columns.some(({ name, isGenerated }) => isGenerated && (includesAll || key.includes(name)))) return undefined;
  // Future partitions inherit the primary key, but not the REPLICA IDENTITY setting.
  const usesPrimaryKey = primaryKey !== null && [details, ...partitions].every((item) => "df".includes(item.identity));
  return isPartitioned && !usesPrimaryKey ? undefined : key;
}
