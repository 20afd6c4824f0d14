import {
  type InsertPlan,
  type PreparedInsert,
  rejectedStatement,
  sqlErrors,
  type TableInfo,
  withPlaceholders,
} from "@mqb/sql/unstable";
import type { MysqlColumn } from "../catalog.ts";
import { isStatementError } from "../client/classify.ts";
import type { Connections } from "../client/pool.ts";
import type { Session } from "../client/session.ts";
import { columnEncoder, kindOf, tokenEncoder } from "../convert.ts";
import { bytesLiteral, quoteName, textLiteral } from "../literal.ts";
import { checkAutoIncrement } from "./auto-increment.ts";
import { fragmentsAround, LiteralRows, type LiteralStatement } from "./literal-rows.ts";
import { checkSize, interpolate, type Repeated, statementsOf } from "./statement.ts";

type TemplatePlan = Extract<InsertPlan, { readonly kind: "template" }>;
type ColumnsPlan = Extract<InsertPlan, { readonly kind: "columns" }>;
type StatementPlan = Omit<ColumnsPlan, "kind" | "copy">;
/** What a statement does to a row that exists. An insert that arrives late can only repeat a row, so it commits by itself. */
type Effect = "inserts" | "skips" | "overwrites";

/**
 * ON DUPLICATE KEY UPDATE sees only the proposed row, so each row's flags reach it through this variable. The server
 * writes each row of an INSERT before it evaluates the next.
 */
const FLAGS = "@mqb_absent";
/** The time that MariaDB takes to prepare a statement is quadratic in its assignments to variables. */
const MAX_ROWS_WITH_FLAGS = 256;

const binding: Pick<PreparedInsert, "text" | "bytes"> = {
  text: (_value, text) => textLiteral(text),
  bytes: (_value, bytes) => bytesLiteral(bytes),
};

export async function prepareTemplate(
  pool: Connections,
  plan: TemplatePlan,
  signal?: AbortSignal,
): Promise<PreparedInsert> {
  await validateStatement(pool, withPlaceholders(plan.whole), plan.values, "insert_query", signal);
  const encoders = new Array<typeof tokenEncoder>(plan.values).fill(tokenEncoder);
  const { whole, repeated } = plan;
  const effect = effectOf(plan.skipsDuplicates, plan.payloadsInto === undefined);
  if (repeated)
    return multiRowInsert(
      pool,
      repeated,
      encoders,
      encoders.map(() => "token"),
      effect,
    );
  return {
    ...binding,
    encoders,
    async execute(rows, signal) {
      const statements = (session: Session) =>
        rows.map((row) => checkSize(interpolate(whole, row), session, pool.target));
      const written = await (rows.length > 1
        ? pool.transaction((session) => runAll(session, statements(session)), signal)
        : run(pool, statements, effect, signal));
      return plan.skipsDuplicates ? rows.length - written : undefined;
    },
  };
}

/** @param keys The unique keys of the table. */
export function prepareColumns(pool: Connections, plan: ColumnsPlan, keys: TableInfo["uniqueKeys"]): PreparedInsert {
  const { columns, key, skipsDuplicates } = plan;
  let statement = columnStatement(plan, keys);
  // INSERT IGNORE would also accept invalid values.
  if (skipsDuplicates) {
    const assignments = key.length > 0 ? updates([], key, keys.length > 1) : updates([], [columns[0]!.name], false);
    statement = { ...statement, tail: ` ON DUPLICATE KEY UPDATE ${assignments}` };
  }

  const takesFlags = needsFlags(plan);
  const encoders = [...(takesFlags ? [tokenEncoder] : []), ...columns.map(columnEncoder)];
  const kinds = [...(takesFlags ? (["token"] as const) : []), ...columns.map(kindOf)];
  // With NO_AUTO_VALUE_ON_ZERO, DEFAULT would store 0.
  const absentValues = columns.map((column) => ((column as MysqlColumn).isAutoIncrement ? null : "DEFAULT"));
  const insert = multiRowInsert(pool, statement, encoders, kinds, effectOf(skipsDuplicates, key.length > 0));
  return { ...insert, takesFlags, absentValues };
}

function needsFlags({ key, optional, skipsDuplicates }: StatementPlan): boolean {
  return optional !== undefined && key.length > 0 && !skipsDuplicates;
}

function effectOf(skipsDuplicates: boolean | undefined, mayOverwrite: boolean): Effect {
  if (skipsDuplicates) return "skips";
  return mayOverwrite ? "overwrites" : "inserts";
}

export function columnStatement(plan: StatementPlan, keys: TableInfo["uniqueKeys"]): Repeated {
  const { table, columns, key, optional } = plan;
  const names = columns.map(({ name }) => quoteName(name));
  // The first column is never optional in an upsert, so its expression can set the flags.
  const [offset, first] = needsFlags(plan)
    ? [1, [`(IF(LENGTH(${FLAGS}:=_binary`, 0, "),", 1, ",NULL)"]]
    : [0, ["(", 0]];
  return {
    head: `INSERT INTO ${table} (${names.join(", ")}) VALUES `,
    row: [...first, ...columns.slice(1).flatMap((_, i) => [",", offset + i + 1]), ")"],
    tail: key.length === 0 ? "" : ` ON DUPLICATE KEY UPDATE ${updates(columns, key, keys.length > 1, optional?.count)}`,
    maxRows: needsFlags(plan) ? MAX_ROWS_WITH_FLAGS : undefined,
  };
}

/**
 * Updates only the supplied columns. The server updates the row that matches any unique key, so a row with a different
 * `key` is rejected instead of overwritten.
 *
 * @param optional The number of columns, at the end, that keep their values if their flags are set.
 */
function updates(columns: ColumnsPlan["columns"], key: readonly string[], isGuarded: boolean, optional = 0): string {
  const keyAssignments = key.map((name) => {
    const column = quoteName(name);
    const same = `${column} <=> VALUES(${column})`;
    return isGuarded ? `${column} = IF(${same}, ${column}, ${RAISE_KEY_CONFLICT})` : `${column} = ${column}`;
  });
  const others = columns.flatMap(({ name }, index) => {
    if (key.includes(name)) return [];

    const column = quoteName(name);
    const flag = index - (columns.length - optional) + 1;
    if (flag < 1) return `${column} = VALUES(${column})`;
    return `${column} = IF(ASCII(SUBSTRING(${FLAGS}, ${flag}, 1)) & 1, ${column}, VALUES(${column}))`;
  });
  return [...(isGuarded || others.length === 0 ? keyAssignments : []), ...others].join(", ");
}

/** Fails the statement when it is evaluated. */
const RAISE_KEY_CONFLICT = "(SELECT 1 UNION ALL SELECT 2)";
const SEVERAL_ROWS = 1242;
const DUPLICATE_ENTRY = 1062;

/** Whether an error of the driver reports a conflict in a unique index, directly or through `RAISE_KEY_CONFLICT`. */
export function isDuplicate(error: unknown): boolean {
  const errno = (error as { readonly errno?: unknown } | undefined)?.errno;
  return errno === DUPLICATE_ENTRY || errno === SEVERAL_ROWS;
}

function multiRowInsert(
  pool: Connections,
  repeated: Repeated,
  encoders: LiteralStatement["encoders"],
  kinds: LiteralStatement["kinds"],
  effect: Effect,
): PreparedInsert {
  const execute = executeMany(pool, repeated, effect);
  const around = fragmentsAround(repeated.row, encoders.length);
  return {
    ...binding,
    encoders,
    ...(around && { bulk: () => new LiteralRows({ around, encoders, kinds, run: execute }) }),
    execute: (rows, signal) =>
      execute(
        rows.map((row) => interpolate(repeated.row, row)),
        signal,
      ),
  };
}

function executeMany(pool: Connections, repeated: Repeated, effect: Effect): LiteralStatement["run"] {
  return async (tuples, signal) => {
    try {
      const written = await run(
        pool,
        (session) => statementsOf(repeated, tuples, session, pool.target),
        effect,
        signal,
      );
      return effect === "skips" ? tuples.length - written : undefined;
    } catch (error) {
      const cause = (error as { readonly cause?: { readonly errno?: unknown } }).cause;
      if (tuples.length === 1 && isDuplicate(cause))
        await pool.use((session) => checkAutoIncrement(session, repeated.head, pool.target), signal);
      if (cause?.errno !== SEVERAL_ROWS || !repeated.tail.includes(RAISE_KEY_CONFLICT)) throw error;
      const reason = "the row conflicts with another row in a unique index other than key";
      throw rejectedStatement({ target: pool.target, reason }, { cause });
    }
  };
}

/** Runs the statements atomically, and returns the number of affected rows. */
function run(
  pool: Connections,
  statementsFor: (session: Session) => readonly string[],
  effect: Effect,
  signal: AbortSignal,
): Promise<number> {
  if (effect === "overwrites") return pool.overwrite((session) => runAll(session, statementsFor(session)), signal);
  return pool.use(async (session) => {
    const statements = statementsFor(session);
    if (statements.length === 1) return await runAll(session, statements);
    return await pool.inTransaction(session, () => runAll(session, statements));
  }, signal);
}

async function runAll(session: Session, statements: readonly string[]): Promise<number> {
  let affected = 0;
  for (const sql of statements) affected += (await session.query(sql)).affectedRows;
  return affected;
}

/** Prepares a configured statement, so that an invalid one fails at startup. */
export async function validateStatement(
  pool: Connections,
  sql: string,
  values: number,
  field: string,
  signal?: AbortSignal,
): ReturnType<Session["prepare"]> {
  return pool.use(async (session) => {
    let prepared: Awaited<ReturnType<Session["prepare"]>>;
    try {
      prepared = await session.prepare(sql);
    } catch (cause) {
      if (!isStatementError(cause)) throw cause;
      throw sqlErrors.STATEMENT({ field, reason: (cause as Error).message }, { cause });
    }
    if (prepared.parameters === values) return prepared;
    throw sqlErrors.STATEMENT({ field, reason: "it contains a question mark; use tokens to bind values" });
  }, signal);
}
