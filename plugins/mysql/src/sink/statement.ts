import { type Bound, rejectedStatement, type SqlValue, type StatementPieces } from "@mqb/sql/unstable";
import type { Session } from "../client/session.ts";
import { bytesLiteral, textLiteral } from "../literal.ts";

/** A statement whose VALUES tuple is repeated for each row. */
export interface Repeated {
  readonly head: string;
  readonly row: StatementPieces;
  readonly tail: string;
  /** Limits the tuples of one statement. */
  readonly maxRows?: number | undefined;
}

/** Longer statements use more memory without being faster. */
const MAX_STATEMENT_LENGTH = 1 << 20;

/** Joins the fragments of a statement with its literals. */
export function interpolate(pieces: StatementPieces, row: readonly Bound[]): string {
  let text = "";
  for (let i = 0; i < pieces.length; i++) {
    const piece = pieces[i]!;
    text += typeof piece === "string" ? piece : ((row[piece] as string | null | undefined) ?? "NULL");
  }
  return text;
}

/**
 * Joins tuples into as few statements as the server's size limit allows. Throws a `permanent` error for an oversized
 * row.
 */
export function statementsOf(
  { head, tail, maxRows = Infinity }: Repeated,
  tuples: readonly string[],
  session: Session,
  target: string,
): string[] {
  // A character has at most three bytes.
  const maxLength = Math.min(MAX_STATEMENT_LENGTH, session.maxPacket >> 2);
  const statements: string[] = [];
  let text = "";
  let rows = 0;
  for (const tuple of tuples) {
    if (rows > 0 && (rows >= maxRows || text.length + tuple.length > maxLength)) {
      statements.push(text + tail);
      text = "";
      rows = 0;
    }
    text += rows++ === 0 ? head + tuple : `,${tuple}`;
    if (tuple.length > maxLength) checkSize(text + tail, session, target);
  }
  if (text !== "") statements.push(text + tail);
  return statements;
}

/** Throws a `permanent` error for an oversized statement, which would make the server disconnect. */
export function checkSize(sql: string, { maxPacket }: Session, target: string): string {
  const bytes = sql.length > maxPacket >> 2 ? Buffer.byteLength(sql) : 0;
  if (bytes <= maxPacket - 16) return sql;
  const reason = `a row of ${bytes} bytes is longer than max_allowed_packet (${maxPacket})`;
  throw rejectedStatement({ target, reason });
}

/** Replaces each `?` with a literal. Statements with values contain no other question mark. */
export async function execute(
  session: Session,
  sql: string,
  values: readonly SqlValue[],
  target: string,
): Promise<readonly (readonly SqlValue[])[]> {
  let n = 0;
  const text = values.length === 0 ? sql : sql.replace(/\?/g, () => literalOf(values[n++] ?? null));
  return (await session.query(checkSize(text, session, target))).rows;
}

function literalOf(value: SqlValue): string {
  if (value === null) return "NULL";
  if (typeof value === "string") return textLiteral(value);
  return typeof value === "bigint" ? String(value) : bytesLiteral(value);
}
