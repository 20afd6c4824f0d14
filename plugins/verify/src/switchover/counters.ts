import { describeError } from "@mqb/sdk";
import { type Dialect, qualifiedName, type TableName } from "@mqb/sql";
import { type OpenDatabase, textRows } from "../verify/databases.ts";

/** A sequence or an auto-increment counter. */
export interface Counter {
  /** A sequence, or for a counter its table. */
  readonly name: TableName;
  readonly isSequence: boolean;
  /** The columns that it fills. */
  readonly columns: readonly CounterColumn[];
  /** Negative for a descending sequence. */
  readonly increment: bigint;
  readonly min: bigint;
  readonly max: bigint;
  readonly cycles: boolean;
  /** Returns the value that it generates next. */
  next(): Promise<bigint>;
  /** Explains why `advance` would fail. Changes nothing. */
  advanceProblem(): Promise<string | undefined>;
  advance(next: bigint): Promise<unknown>;
}

export interface CounterColumn {
  readonly table: TableName;
  readonly column: string;
  /** The column is a number and stores the values as they are, not within an expression such as `'INV-' || nextval(…)`. */
  readonly isVerbatim: boolean;
}

const UNBOUNDED = { increment: 1n, min: 1n, max: 2n ** 64n, cycles: false, isSequence: false };

/** A column uses a sequence that it owns, or that its default or the default of its domain names. */
const POSTGRES_SEQUENCES = String.raw`
SELECT n.nspname, s.relname, q.seqincrement, q.seqmin, q.seqmax, q.seqcycle, has_sequence_privilege(q.seqrelid, 'UPDATE'), (
  SELECT coalesce(json_agg(DISTINCT jsonb_build_array(tn.nspname, t.relname, a.attname,
    y.typcategory = 'N' AND coalesce(pg_get_expr(f.adbin, f.adrelid), y.typdefault, '') ~ '^$|^\(*nextval\(.*::regclass\)(\)::[\w ."]+)*$')), '[]')
  FROM (
    SELECT refobjid, refobjsubid FROM pg_depend
    WHERE classid = 'pg_class'::regclass AND objid = s.oid AND refclassid = 'pg_class'::regclass AND deptype IN ('a', 'i')
    UNION SELECT adrelid, adnum FROM pg_depend JOIN pg_attrdef ON classid = 'pg_attrdef'::regclass AND objid = pg_attrdef.oid
    WHERE refclassid = 'pg_class'::regclass AND refobjid = s.oid
    UNION SELECT attrelid, attnum FROM pg_depend JOIN pg_attribute ON classid = 'pg_type'::regclass AND objid = atttypid
    WHERE refclassid = 'pg_class'::regclass AND refobjid = s.oid AND NOT atthasdef) used (relation, number)
  JOIN pg_attribute a ON a.attrelid = used.relation AND a.attnum = used.number
  JOIN pg_type y ON y.oid = a.atttypid
  LEFT JOIN pg_attrdef f ON f.adrelid = a.attrelid AND f.adnum = a.attnum
  JOIN pg_class t ON t.oid = coalesce(pg_partition_root(a.attrelid), a.attrelid) AND t.relkind IN ('r', 'p')
  JOIN pg_namespace tn ON tn.oid = t.relnamespace)
FROM pg_sequence q JOIN pg_class s ON s.oid = q.seqrelid JOIN pg_namespace n ON n.oid = s.relnamespace
WHERE s.relpersistence <> 't' ORDER BY 1, 2`;

const exactName = (schema: string, table: string): TableName => ({ schema, table, written: `${schema}.${table}` });

async function postgresCounters(side: OpenDatabase): Promise<Counter[]> {
  return (await textRows(side, POSTGRES_SEQUENCES)).map(
    ([schema, sequence, step, min, max, cycles, mayUpdate, uses]) => {
      const name = exactName(schema!, sequence!);
      const sql = qualifiedName(name);
      const increment = BigInt(step!);
      const columns = JSON.parse(uses!) as [string, string, string, boolean][];
      return {
        name,
        isSequence: true,
        columns: columns.map(([owner, table, column, isVerbatim]) => ({
          table: exactName(owner, table),
          column,
          isVerbatim,
        })),
        increment,
        min: BigInt(min!),
        max: BigInt(max!),
        cycles: cycles === "t",
        async next() {
          const [[last, isCalled] = []] = await textRows(side, `SELECT last_value, is_called FROM ${sql}`);
          return BigInt(last!) + (isCalled === "t" ? increment : 0n);
        },
        advanceProblem: async () => (mayUpdate === "t" ? undefined : `run GRANT UPDATE ON SEQUENCE ${sql} TO the user`),
        advance(next) {
          const last = next - increment;
          const isCalled = last >= BigInt(min!) && last <= BigInt(max!);
          return textRows(side, `SELECT setval(?, ${isCalled ? last : next}, ${isCalled})`, sql);
        },
      };
    },
  );
}

async function mysqlCounters(side: OpenDatabase, schemas: readonly string[]): Promise<Counter[]> {
  const { quote } = await side.database.schemaDialect();
  const counters: Counter[] = [];
  for (const schema of schemas) {
    const columns = await textRows(
      side,
      `SELECT TABLE_NAME, COLUMN_NAME, EXTRA LIKE '%auto_increment%', COLUMN_DEFAULT, NUMERIC_PRECISION FROM information_schema.COLUMNS
       WHERE TABLE_SCHEMA = ? AND (EXTRA LIKE '%auto_increment%' OR COLUMN_DEFAULT LIKE '%nextval(%') ORDER BY TABLE_NAME`,
      schema,
    );
    for (const [table, column] of columns.filter(([, , isAuto]) => isAuto === "1"))
      counters.push(autoIncrement(side, exactName(schema, table!), column!, quote));
    const sequences =
      "SELECT TABLE_NAME FROM information_schema.TABLES WHERE TABLE_SCHEMA = ? AND TABLE_TYPE = 'SEQUENCE'";
    for (const [sequence] of await textRows(side, sequences, schema)) {
      const name = exactName(schema, sequence!);
      const call = `nextval(${qualifiedName(name, quote)})`;
      const uses = columns
        .filter(([, , , initial]) => initial!.includes(call))
        .map(([table, column, , initial, precision]) => ({
          table: exactName(schema, table!),
          column: column!,
          isVerbatim: initial === call && precision !== "",
        }));
      counters.push(await mariaDbSequence(side, name, uses, quote));
    }
  }
  return counters;
}

type Quote = (name: string) => string;

function autoIncrement(side: OpenDatabase, name: TableName, column: string, quote: Quote): Counter {
  const sql = qualifiedName(name, quote);
  // MySQL caches the value in information_schema for a day.
  const next = async (): Promise<bigint> => {
    const [[, definition = ""] = []] = await textRows(side, `SHOW CREATE TABLE ${sql}`);
    return BigInt(/^\)[^']*? AUTO_INCREMENT=(\d+)/m.exec(definition)?.[1] ?? 1);
  };
  const advance = (value: bigint) => textRows(side, `ALTER TABLE ${sql} AUTO_INCREMENT = ${value}`);
  return {
    ...UNBOUNDED,
    name,
    columns: [{ table: name, column, isVerbatim: true }],
    next,
    advanceProblem: async () => failureOf(advance(await next())),
    advance,
  };
}

async function mariaDbSequence(
  side: OpenDatabase,
  name: TableName,
  columns: CounterColumn[],
  quote: Quote,
): Promise<Counter> {
  const sql = qualifiedName(name, quote);
  const select = `SELECT next_not_cached_value, increment, minimum_value, maximum_value, cycle_option FROM ${sql}`;
  const [[, step, min, max, cycles] = []] = await textRows(side, select);
  // 0 stands for the server's auto_increment_increment.
  const increment = BigInt(step!) || 1n;
  return {
    name,
    isSequence: true,
    columns,
    increment,
    min: BigInt(min!),
    max: BigInt(max!),
    cycles: cycles !== "0",
    next: async () => BigInt((await textRows(side, select))[0]![0]!),
    // The server checks the privilege although no row evaluates the call.
    advanceProblem: () => failureOf(textRows(side, `SELECT SETVAL(${sql}, 0) FROM DUAL WHERE FALSE`)),
    advance: (next) => textRows(side, `SELECT SETVAL(${sql}, ${next}, 0)`),
  };
}

/** Without AUTOINCREMENT, SQLite continues after the largest rowid, and has no counter. */
async function sqliteCounters(side: OpenDatabase): Promise<Counter[]> {
  const tables = await textRows(
    side,
    `SELECT t.name, c.name, t.sql FROM sqlite_master t, pragma_table_info(t.name) c
     WHERE t.type = 'table' AND c.pk = 1 AND c.type LIKE 'integer' AND EXISTS (SELECT 1 FROM sqlite_master WHERE name = 'sqlite_sequence')`,
  );
  return tables
    .filter(([, , definition]) => /\bAUTOINCREMENT\b/i.test(definition!))
    .map(([table = "", column = ""]) => {
      const name = { table, written: table };
      return {
        ...UNBOUNDED,
        name,
        columns: [{ table: name, column, isVerbatim: true }],
        next: async () =>
          BigInt((await textRows(side, "SELECT seq FROM sqlite_sequence WHERE name = ?", table))[0]?.[0] ?? 0) + 1n,
        advanceProblem: async () => undefined,
        advance: (next) =>
          side.database.transaction(async (execute) => {
            await execute("DELETE FROM sqlite_sequence WHERE name = ?", [table]);
            await execute("INSERT INTO sqlite_sequence (name, seq) VALUES (?, ?)", [table, next - 1n]);
          }),
      };
    });
}

function failureOf(attempt: Promise<unknown>): Promise<string | undefined> {
  return attempt.then(() => undefined, describeError);
}

const LIST_COUNTERS: Readonly<Record<Dialect, (side: OpenDatabase, schemas: readonly string[]) => Promise<Counter[]>>> =
  {
    postgres: postgresCounters,
    mysql: mysqlCounters,
    sqlite: sqliteCounters,
  };

/** Lists the counters of the databases that contain these tables. */
export async function listCounters(side: OpenDatabase, tables: readonly TableName[]): Promise<Counter[]> {
  const [[current] = []] = side.dialect === "mysql" ? await textRows(side, "SELECT DATABASE()") : [];
  const schemas = new Set(tables.flatMap(({ schema = current }) => schema ?? []));
  return LIST_COUNTERS[side.dialect](side, [...schemas]);
}

/** The value of a column that is farthest in the counter's direction, among those that it could generate. */
export async function farthestValue(
  side: OpenDatabase,
  counter: Counter,
  use: CounterColumn,
): Promise<bigint | undefined> {
  const { quote } = await side.database.schemaDialect();
  const column = quote(use.column);
  const [[value] = []] = await textRows(
    side,
    `SELECT ${counter.increment > 0n ? "max" : "min"}(${column}) FROM ${qualifiedName(use.table, quote)} WHERE ${column} BETWEEN ${counter.min} AND ${counter.max}`,
  );
  // A decimal column has a fraction, and a large floating-point number an exponent.
  return value ? BigInt(/^-?\d+(?=$|\.\d+$)/.exec(value)?.[0] ?? Number(value)) : undefined;
}
