import type { Dialect } from "../../contract.ts";
import { type MysqlQuoting, sqlSegments } from "../../statement/lexer.ts";

const MYSQL_DEFAULTS: MysqlQuoting = { ansiQuotes: false, backslashEscapes: true };

export interface ScriptStatement {
  readonly sql: string;
  /** The statement without its literals, quoted names and comments. */
  readonly outline: string;
}

/** Splits the SQL of `before_load` or `after_load` at its semicolons. */
export function splitScript(script: string, dialect: Dialect | undefined): ScriptStatement[] {
  const statements: ScriptStatement[] = [];
  let [from, outline] = [0, ""];
  const endAt = (end: number): void => {
    if (outline.trim() !== "") statements.push({ sql: script.slice(from, end).trim(), outline: outline.trim() });
    [from, outline] = [end + 1, ""];
  };
  for (const { kind, start, end } of sqlSegments(script, dialect === "mysql" ? MYSQL_DEFAULTS : undefined)) {
    if (kind !== "code") outline += kind === "quoted" ? "?" : " ";
    for (let at = start; kind === "code" && at < end; at++) {
      if (script[at] === ";") endAt(at);
      else outline += script[at];
    }
  }
  endAt(script.length);
  return statements;
}
