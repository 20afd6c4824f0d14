import type { InsertPlan, StatementPieces } from "../contract/statements.ts";
import { parseTableName } from "../options/table-name.ts";
import type { Statement } from "./parse.ts";

type TemplatePlan = Extract<InsertPlan, { readonly kind: "template" }>;

const TOKEN = "\u0001";
const IGNORES_CONFLICTS = /^\s*insert\s+(?:or\s+)?ignore\b(?![\s\S]*\bon\s+duplicate\b)|\bdo\s+nothing\b/i;
const INSERT_HEAD =
  /^\s*(?:insert(?:\s+ignore|\s+or\s+\w+)?|replace)\s+into\s+(\w+(?:\.\w+)?)(?:\s+as\s+\w+)?\s*\(([^()]*)\)\s*values\s*$/i;

/** Plans a multi-row insert that repeats the VALUES tuple, or else one execution per row. */
export function planInsert(statement: Statement): TemplatePlan {
  const { pieces, sources, outline } = statement;
  const tuple = valuesTuple(outline);
  const skipsDuplicates = tuple !== undefined && IGNORES_CONFLICTS.test(outline);
  const whole = {
    kind: "template",
    values: sources.length,
    whole: pieces,
    ...(skipsDuplicates && { skipsDuplicates }),
  } as const;
  if (!tuple || outline.slice(tuple.end).includes(TOKEN) || outline.slice(0, tuple.start).includes(TOKEN)) return whole;
  const row = pieces.filter((piece) => typeof piece === "number");
  // A tuple without tokens would only repeat the same row.
  if (row.length === 0) return whole;
  const repeated = splitAtTuple(pieces);
  return repeated === undefined ? whole : { ...whole, repeated };
}

/** Returns the table and columns of an insert whose values are all tokens, or `undefined` for any other statement. */
export function plainColumns(statement: Statement): { readonly table: string; readonly columns: string[] } | undefined {
  const plain = new RegExp(
    `^\\s*insert\\s+into\\s+([A-Za-z0-9_.]+)\\s*\\(([^()]*)\\)\\s*values\\s*\\(\\s*${TOKEN}(?:\\s*,\\s*${TOKEN})*\\s*\\)\\s*;?\\s*$`,
    "i",
  );
  const [, table, list] = plain.exec(statement.outline) ?? [];
  if (table === undefined || list === undefined) return undefined;
  const columns = list.split(",").map((name) => name.trim());
  const isPlain = columns.length === statement.sources.length && columns.every((name) => /^[A-Za-z_]\w*$/.test(name));
  return isPlain ? { table: parseTableName(table, "insert_query").written, columns: columns.map(folded) } : undefined;
}

/** Like `plainColumns`, but allows a conflict or RETURNING clause. */
export function insertedColumns(statement: Statement): ReturnType<typeof plainColumns> {
  const outline = statement.outline.slice(0, valuesTuple(statement.outline)?.end);
  const sources = statement.sources.slice(0, outline.split(TOKEN).length - 1);
  return /\.\w+\./.test(outline) ? undefined : plainColumns({ ...statement, outline, sources });
}

/**
 * Returns the table of an INSERT, and for each token of its VALUES tuple the column that it fills directly. Unlike in
 * `insertedColumns`, other values may be expressions, such as `now()`.
 */
export function tokenColumns({
  outline,
}: Statement): { readonly table: string; readonly columns: (string | undefined)[] } | undefined {
  const tuple = valuesTuple(outline);
  const [, table, list] = INSERT_HEAD.exec(outline.slice(0, tuple?.start ?? 0)) ?? [];
  if (!tuple || table === undefined || list === undefined || list.includes(TOKEN)) return undefined;

  const names = list.split(",").map((name) => name.trim());
  const columns = splitList(outline.slice(tuple.start + 1, tuple.end - 1)).flatMap((value, i) => {
    const name = names[i] ?? "";
    // The outline has no quoted names.
    if (value.trim() === TOKEN && /^[A-Za-z_]\w*$/.test(name)) return folded(name);
    return new Array<undefined>(value.split(TOKEN).length - 1).fill(undefined);
  });
  return { table, columns };
}

/** Splits at the commas outside parentheses and brackets. */
function splitList(list: string): string[] {
  const items: string[] = [];
  let start = 0;
  let depth = 0;
  for (let at = 0; at < list.length; at++) {
    const char = list.charAt(at);
    if ("([".includes(char)) depth++;
    else if (")]".includes(char)) depth--;
    else if (char === "," && depth === 0) {
      items.push(list.slice(start, at));
      start = at + 1;
    }
  }
  return [...items, list.slice(start)];
}

/** Returns the outline after the VALUES tuple, such as `ON CONFLICT …` or `RETURNING …`. */
export function tailOf({ outline }: Statement): string {
  const tuple = valuesTuple(outline);
  return tuple ? outline.slice(tuple.end) : "";
}

function folded(name: string): string {
  return name.toLowerCase();
}

/** Finds the top-level VALUES tuple of an INSERT. Returns `undefined` unless there is exactly one. */
function valuesTuple(outline: string): { readonly start: number; readonly end: number } | undefined {
  if (!/^\s*(?:insert|replace)\b/i.test(outline)) return undefined;
  const values = /\bvalues\s*\(/gi;
  for (let found = values.exec(outline); found; found = values.exec(outline)) {
    if (depthAt(outline, found.index) !== 0) continue;
    const start = found.index + found[0].length - 1;
    const end = closingOf(outline, start);
    if (end === undefined || /^\s*,/.test(outline.slice(end))) return undefined;
    return { start, end };
  }
  return undefined;
}

function depthAt(outline: string, end: number): number {
  let depth = 0;
  for (let at = 0; at < end; at++) {
    if (outline[at] === "(") depth++;
    else if (outline[at] === ")") depth--;
  }
  return depth;
}

function closingOf(outline: string, open: number): number | undefined {
  let depth = 0;
  for (let at = open; at < outline.length; at++) {
    if (outline[at] === "(") depth++;
    else if (outline[at] === ")" && --depth === 0) return at + 1;
  }
  return undefined;
}

/** The tuple runs from the last `values (` before the first token to its closing parenthesis after the last token. */
function splitAtTuple(pieces: StatementPieces): NonNullable<TemplatePlan["repeated"]> | undefined {
  const first = pieces.findIndex((piece) => typeof piece === "number");
  const last = pieces.findLastIndex((piece) => typeof piece === "number");
  const before = pieces.slice(0, first).join("");
  const after = pieces.slice(last + 1).join("");
  const open = lastValues(before);
  if (open === undefined) return undefined;
  const inside = [before.slice(open), ...pieces.slice(first, last + 1)];
  const close = closingAfter(inside, after);
  if (close === undefined) return undefined;
  return { head: before.slice(0, open), row: [...inside, after.slice(0, close)], tail: after.slice(close) };
}

function lastValues(text: string): number | undefined {
  const found = [...text.matchAll(/\bvalues\s*\(/gi)].at(-1);
  return found === undefined ? undefined : found.index + found[0].length - 1;
}

/** Fails on quoted parentheses, so that such a statement is executed row by row. */
function closingAfter(inside: StatementPieces, after: string): number | undefined {
  const code = inside.map((piece) => (typeof piece === "number" ? "" : piece)).join("");
  if (/['"`]/.test(code) && /['"`][^'"`]*[()]/.test(code)) return undefined;
  let depth = depthAt(code, code.length);
  for (let at = 0; at < after.length; at++) {
    const char = after[at]!;
    if (char === "'" || char === '"' || char === "`") return undefined;
    if (char === "(") depth++;
    else if (char === ")" && --depth === 0) return at + 1;
  }
  return undefined;
}
