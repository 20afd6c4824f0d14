import { describeError } from "@mqb/sdk";
import {
  type Counter,
  type CounterColumn,
  catalogName,
  qualifiedName,
  type SqlDatabase,
  type TableName,
  textRows,
  UNBOUNDED_COUNTER,
} from "@mqb/sql/unstable";

export async function listCounters(database: SqlDatabase, tables: readonly TableName[]): Promise<Counter[]> {
  const [[current] = []] = await textRows(database, "SELECT DATABASE()");
  const schemas = new Set(tables.flatMap(({ schema = current }) => schema ?? []));

  const { quote } = await database.schemaDialect();
  const counters: Counter[] = [];
  for (const schema of schemas) {
    const columns = await textRows(
      database,
      `SELECT TABLE_NAME, COLUMN_NAME, EXTRA LIKE '%auto_increment%', COLUMN_DEFAULT, NUMERIC_PRECISION FROM information_schema.COLUMNS
       WHERE TABLE_SCHEMA = ? AND (EXTRA LIKE '%auto_increment%' OR COLUMN_DEFAULT LIKE '%nextval(%') ORDER BY TABLE_NAME`,
      schema,
    );
    for (const [table, column] of columns.filter(([, , isAuto]) => isAuto === "1"))
      counters.push(autoIncrement(database, catalogName(table!, schema), column!, quote));
    const sequences =
      "SELECT TABLE_NAME FROM information_schema.TABLES WHERE TABLE_SCHEMA = ? AND TABLE_TYPE = 'SEQUENCE'";
    for (const [sequence] of await textRows(database, sequences, schema)) {
      const name = catalogName(sequence!, schema);
      const call = `nextval(${qualifiedName(name, quote)})`;
      const uses = columns
        .filter(([, , , initial]) => initial!.includes(call))
        .map(([table, column, , initial, precision]) => ({
          table: catalogName(table!, schema),
          column: column!,
          isVerbatim: initial === call && precision !== "",
        }));
      counters.push(await mariaDbSequence(database, name, uses, quote));
    }
  }
  return counters;
}

type Quote = (name: string) => string;

function autoIncrement(database: SqlDatabase, name: TableName, column: string, quote: Quote): Counter {
  const sql = qualifiedName(name, quote);
  // MySQL caches the value in information_schema for a day.
  const next = async (): Promise<bigint> => {
    const [[, definition = ""] = []] = await textRows(database, `SHOW CREATE TABLE ${sql}`);
    return BigInt(/^\)[^']*? AUTO_INCREMENT=(\d+)/m.exec(definition)?.[1] ?? 1);
  };
  const advance = (value: bigint) => textRows(database, `ALTER TABLE ${sql} AUTO_INCREMENT = ${value}`);
  return {
    ...UNBOUNDED_COUNTER,
    name,
    columns: [{ table: name, column, isVerbatim: true }],
    next,
    advanceProblem: async () => failureOf(advance(await next())),
    advance,
  };
}

async function mariaDbSequence(
  database: SqlDatabase,
  name: TableName,
  columns: CounterColumn[],
  quote: Quote,
): Promise<Counter> {
  const sql = qualifiedName(name, quote);
  const select = `SELECT next_not_cached_value, increment, minimum_value, maximum_value, cycle_option FROM ${sql}`;
  const [[, step, min, max, cycles] = []] = await textRows(database, select);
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
    next: async () => BigInt((await textRows(database, select))[0]![0]!),
    // The server checks the privilege although no row evaluates the call.
    advanceProblem: () => failureOf(textRows(database, `SELECT SETVAL(${sql}, 0) FROM DUAL WHERE FALSE`)),
    advance: (next) => textRows(database, `SELECT SETVAL(${sql}, ${next}, 0)`),
  };
}

function failureOf(attempt: Promise<unknown>): Promise<string | undefined> {
  return attempt.then(() => undefined, describeError);
}
