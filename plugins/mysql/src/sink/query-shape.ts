import type { StatementPieces } from "@mqb/sql/unstable";

/** Heuristics on the text of a query. When in doubt, they choose the slower but correct result. */

const TOKEN = "\u0001";

/** Whether a token is in a select list or in VALUES. A UNION would give that column one type for all messages. */
export function typesDependOnValues(query: StatementPieces): boolean {
  // For each open parenthesis, whether it is part of a select list. That includes function calls in the list.
  const open: boolean[] = [];
  let isInSelectList = false;
  for (const [word] of outline(query).matchAll(/[()\u0001]|\b(?:select|values|from|where)\b/gi)) {
    if (word === TOKEN && isInSelectList) return true;
    if (word === "(") open.push(isInSelectList);
    else if (word === ")") isInSelectList = open.pop() ?? false;
    else if (word !== TOKEN) isInSelectList = !/^(?:from|where)$/i.test(word);
  }
  return false;
}

export function isOrdered(query: StatementPieces): boolean {
  return /\border\s+by\b/i.test(text(query));
}

/** Whether the outermost query has a LIMIT. */
export function hasOwnLimit(query: StatementPieces): boolean {
  return /\blimit\s+[\d\u0001][^()'"`]*$/i.test(text(query));
}

const NAME = "(?:`(?:[^`]|``)+`|[^\\s`(.]+)";
const RETURNING = new RegExp(
  `^\\s*(?:insert|replace|delete)\\s+(?:(?:low_priority|high_priority|quick|ignore|into|from)\\s+)*(${NAME}(?:\\.${NAME})?).*\\breturning\\b(.*)`,
  "is",
);

/** Returns a query with the columns of a RETURNING clause, which MariaDB omits when it describes a statement. */
export function returnedColumnsQuery(sql: string): string | undefined {
  const [, table, columns] = RETURNING.exec(sql) ?? [];
  return table && `SELECT ${columns}\nFROM ${table}`;
}

function text(query: StatementPieces): string {
  return query.map((piece) => (typeof piece === "number" ? TOKEN : piece)).join("");
}

/** Removes literals and quoted names. */
function outline(query: StatementPieces): string {
  return text(query).replace(/'(?:[^']|'')*'|"(?:[^"]|"")*"|`(?:[^`]|``)*`/g, "''");
}
