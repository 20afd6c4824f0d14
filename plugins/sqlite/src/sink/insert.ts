import {
  type Bound,
  type ColumnInfo,
  type Duplicates,
  type Encoder,
  type InsertPlan,
  type PreparedInsert,
  quoteIdentifier,
  type StatementPieces,
} from "@mqb/sql/unstable";
import { GroupCommit } from "../client/group-commit.ts";
import type { Access } from "../client/session.ts";
import { columnEncoder, storesStringsVerbatim, tokenEncoder } from "../convert.ts";
import { FlatRows } from "./flat-rows.ts";

/** The maximum number of values per statement. Larger statements are slower. */
const MAX_VALUES = 256;

type ColumnsPlan = Extract<InsertPlan, { readonly kind: "columns" }>;

/**
 * Writes rows with several statements in one transaction.
 * @param current The table's columns as they are now, if the plan has optional ones.
 */
export function prepareInsert(session: Access, plan: InsertPlan, current?: readonly ColumnInfo[]): PreparedInsert {
  const {
    encoders,
    storesVerbatim,
    whole,
    repeated,
    takesFlags = false,
  } = plan.kind === "columns" ? columnStatement(plan, current) : templateStatement(plan);
  const width = encoders.length;
  // A power of two divides the usual batch sizes evenly.
  const rowsPerStatement =
    repeated === undefined ? 1 : 2 ** Math.max(0, Math.floor(Math.log2(MAX_VALUES / Math.max(1, width))));
  const single = sqlOf(whole);
  const multiRow =
    repeated === undefined || rowsPerStatement === 1 ? undefined : repeatedSql(repeated, width, rowsPerStatement);
  const commits = new GroupCommit(session);
  // `values` contains the values of all rows in order.
  const run = async (values: readonly Bound[], rows = values.length / width): Promise<Duplicates> => {
    let written = 0;
    await commits.write(() => {
      written = 0;
      for (let at = 0; at < rows; at += rowsPerStatement) {
        const count = Math.min(rowsPerStatement, rows - at);
        const chunk = values.slice(at * width, (at + count) * width);
        if (multiRow !== undefined && count === rowsPerStatement) {
          written += Number(session.prepare(multiRow).run(...chunk).changes);
          continue;
        }
        for (let i = 0; i < count; i++) {
          const row = chunk.slice(i * width, (i + 1) * width);
          written += Number(session.prepare(single.sql).run(...valuesOf(single.order, row)).changes);
        }
      }
    });
    return plan.skipsDuplicates ? rows - written : undefined;
  };
  return {
    encoders,
    takesFlags,
    text: (_value, text) => text,
    bytes: (_value, bytes) => bytes,
    ...(width > 0 && { bulk: () => new FlatRows({ encoders, storesVerbatim, run }) }),
    execute: (rows) => run(flatten(rows), rows.length),
  };
}

/** `Array.prototype.flat` is several times slower. */
function flatten(rows: readonly (readonly Bound[])[]): Bound[] {
  const values: Bound[] = [];
  for (const row of rows) for (const value of row) values.push(value);
  return values;
}

export function valuesOf(order: readonly number[], row: readonly Bound[]): Bound[] {
  return order.map((at) => row[at]);
}

interface InsertStatement {
  readonly encoders: readonly Encoder[];
  readonly storesVerbatim: readonly boolean[];
  readonly whole: StatementPieces;
  readonly repeated: Extract<InsertPlan, { readonly kind: "template" }>["repeated"];
  readonly takesFlags?: boolean;
}

function templateStatement(plan: Extract<InsertPlan, { readonly kind: "template" }>): InsertStatement {
  const encoders = new Array<Encoder>(plan.values).fill(tokenEncoder);
  return { encoders, storesVerbatim: encoders.map(() => true), whole: plan.whole, repeated: plan.repeated };
}

export function columnStatement(plan: ColumnsPlan, current: readonly ColumnInfo[] = []): InsertStatement {
  const { table, columns, key, skipsDuplicates, optional } = plan;
  const names = columns.map(({ name }) => quoteIdentifier(name));
  const head = `INSERT INTO ${table} (${names.join(", ")}) VALUES `;
  const target = key.length > 0 ? ` (${key.map(quoteIdentifier).join(", ")})` : "";
  const action = skipsDuplicates ? "DO NOTHING" : updateOf(plan);
  const tail = key.length > 0 || skipsDuplicates ? ` ON CONFLICT${target} ${action}` : "";
  const encoders = columns.map(columnEncoder);
  const storesVerbatim = columns.map(storesStringsVerbatim);

  const defaults = new Map(current.map(({ name, defaultSql }) => [name, defaultSql]));
  const fallbacks = columns.map(({ name }, index) => (flagOf(plan, index) > 0 ? defaults.get(name) : undefined));
  // In a new row, an absent column without a default is just NULL.
  if (!optional || ((key.length === 0 || skipsDuplicates) && fallbacks.every((sql) => sql === undefined))) {
    const row = columns.flatMap((_, i) => [i === 0 ? "(" : ", ", i]).concat(")");
    return { encoders, storesVerbatim, whole: [head, ...row, tail], repeated: { head, row, tail } };
  }

  const row = fallbacks.flatMap((fallback, i) => {
    const value = fallback === undefined ? [i + 1] : [`iif(${isAbsent(plan, i)}, ${fallback}, `, i + 1, ")"];
    return [i === 0 ? "(" : ", ", ...value];
  });
  return {
    encoders: [flagsEncoder, ...encoders],
    storesVerbatim: [false, ...storesVerbatim],
    // The WITH clause only makes the flags parameter 1. Numbering the others too would take quadratic time to bind.
    whole: ["WITH mqb_flags AS (SELECT ", 0, `) ${head}`, ...row, `)${tail}`],
    repeated: undefined,
    takesFlags: true,
  };
}

/** Binds the flags as a blob, in which SQLite finds a position without scanning. */
const flagsEncoder: Encoder = (_kind, bytes, start, end) => Buffer.from(bytes.subarray(start + 1, end - 1));

/** The position of a column's flag, from 1. It is lower if the column is not optional. */
function flagOf({ columns, optional }: ColumnsPlan, index: number): number {
  return index - (columns.length - (optional?.count ?? 0)) + 1;
}

function isAbsent(plan: ColumnsPlan, index: number): string {
  return `substr(?1, ${flagOf(plan, index)}, 1) = x'31'`;
}

/** Updates only the supplied columns. */
function updateOf(plan: ColumnsPlan): string {
  const assignments = plan.columns.flatMap((column, index) => {
    if (plan.key.includes(column.name)) return [];

    const name = quoteIdentifier(column.name);
    if (flagOf(plan, index) < 1) return `${name} = excluded.${name}`;
    return `${name} = iif(${isAbsent(plan, index)}, ${name}, excluded.${name})`;
  });
  if (assignments.length === 0) return "DO NOTHING";

  // A row with nothing to update leaves the stored one alone, and fires no trigger.
  const condition = assignments.length === plan.optional?.count ? " WHERE instr(?1, x'30')" : "";
  return `DO UPDATE SET ${assignments.join(", ")}${condition}`;
}

interface Sql {
  readonly sql: string;
  /** The value index of each placeholder. */
  readonly order: readonly number[];
}

export function sqlOf(pieces: StatementPieces): Sql {
  const order: number[] = [];
  let sql = "";
  for (const piece of pieces) {
    if (typeof piece === "number") order.push(piece);
    sql += typeof piece === "number" ? "?" : piece;
  }
  return { sql, order };
}

/** Returns `undefined` unless each value occurs once in the tuple, in order. */
function repeatedSql(
  { head, row, tail }: NonNullable<InsertStatement["repeated"]>,
  width: number,
  times: number,
): string | undefined {
  const { sql, order } = sqlOf(row);
  if (order.length !== width || order.some((value, i) => value !== i)) return undefined;
  return `${head}${new Array<string>(times).fill(sql).join(", ")}${tail}`;
}
