/** A segment of a statement: code, or a literal, quoted name or comment with its delimiters. */
export interface SqlSegment {
  readonly kind: "code" | "quoted" | "comment";
  readonly start: number;
  readonly end: number;
}

const DOLLAR = /\$[A-Za-z_\u0080-\uffff][\w\u0080-\uffff]*\$|\$\$/y;
const EXECUTABLE_COMMENT = /\/\*M?!(?:\d{5,6})?/y;

/** The parts of MySQL's `sql_mode` that change how a statement is split. */
export interface MysqlQuoting {
  readonly ansiQuotes: boolean;
  readonly backslashEscapes: boolean;
}

/**
 * Splits a statement so that literals, quoted names and comments are not read as code.
 * @param mysql Selects MySQL's rules, by which the content of an executable comment is code.
 */
export function* sqlSegments(sql: string, mysql?: MysqlQuoting): Generator<SqlSegment> {
  const endOf = mysql ? mysqlScanner(mysql) : endOfSpecial;
  let code = 0;
  for (let at = 0; at < sql.length; ) {
    const end = endOf(sql, at);
    if (end === undefined) {
      at++;
      continue;
    }
    if (at > code) yield { kind: "code", start: code, end: at };
    const first = sql[at]!;
    yield { kind: "-/#*".includes(first) ? "comment" : "quoted", start: at, end };
    at = code = end;
  }
  if (code < sql.length) yield { kind: "code", start: code, end: sql.length };
}

/** Returns the end of the quoted text or comment at `at`. An unterminated one extends to the end of the statement. */
function endOfSpecial(sql: string, at: number): number | undefined {
  const first = sql[at];
  if (first === "'" || first === '"' || first === "`") {
    const backslashes = first === "'" && /[eE]/.test(sql[at - 1] ?? "") && !/\w/.test(sql[at - 2] ?? " ");
    return endOfQuoted(sql, at, first, backslashes);
  }
  if (first === "-" && sql[at + 1] === "-") return endAt(sql.indexOf("\n", at), 1, sql);
  if (first === "/" && sql[at + 1] === "*") return endAt(sql.indexOf("*/", at + 2), 2, sql);
  if (first === "$") {
    DOLLAR.lastIndex = at;
    const tag = DOLLAR.exec(sql)?.[0];
    // `$${` is an escaped `${`, not the start of a dollar-quoted string.
    if (tag === undefined || (tag === "$$" && sql[at + 2] === "{")) return undefined;
    return endAt(sql.indexOf(tag, at + tag.length), tag.length, sql);
  }
  return undefined;
}

/** Like `endOfSpecial`. Each delimiter of an executable comment is a comment of its own. */
function mysqlScanner({ ansiQuotes, backslashEscapes }: MysqlQuoting): typeof endOfSpecial {
  let isInExecutable = false;
  return (sql, at) => {
    const first = sql[at];
    if (first === "`" || (first === '"' && ansiQuotes)) return endOfQuoted(sql, at, first, false);
    if (first === "'" || first === '"') return endOfQuoted(sql, at, first, backslashEscapes);
    if (first === "#" || (sql.startsWith("--", at) && (sql[at + 2] ?? " ") <= " "))
      return endAt(sql.indexOf("\n", at), 1, sql);
    if (isInExecutable && sql.startsWith("*/", at)) {
      isInExecutable = false;
      return at + 2;
    }
    if (!sql.startsWith("/*", at)) return undefined;
    EXECUTABLE_COMMENT.lastIndex = at;
    if (!EXECUTABLE_COMMENT.test(sql)) return endAt(sql.indexOf("*/", at + 2), 2, sql);
    isInExecutable = true;
    return EXECUTABLE_COMMENT.lastIndex;
  };
}

function endOfQuoted(sql: string, at: number, quote: string, backslashes: boolean): number {
  for (let i = at + 1; i < sql.length; i++) {
    if (backslashes && sql[i] === "\\") i++;
    else if (sql[i] === quote) {
      if (sql[i + 1] !== quote) return i + 1;
      i++;
    }
  }
  return sql.length;
}

function endAt(index: number, length: number, sql: string): number {
  return index < 0 ? sql.length : index + length;
}
