import type { Dialect } from "../../contract.ts";
import { type MysqlQuoting, sqlSegments } from "../../statement/lexer.ts";

declare module "../../contract.ts" {
  interface Dialect {
    readonly scripts?: ScriptSyntax;
  }
}

/** How the statements of `before_load` and `after_load` differ from standard SQL. */
export interface ScriptSyntax {
  readonly quoting?: MysqlQuoting;
  /** Matches the statements that commit or roll back. */
  readonly endsTransaction?: RegExp;
  /** Matches the statements that run others, which could commit and so make the rest of a load visible row by row. */
  readonly mayCommit?: RegExp;
}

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
  for (const { kind, start, end } of sqlSegments(script, dialect?.scripts?.quoting)) {
    if (kind !== "code") outline += kind === "quoted" ? "?" : " ";
    for (let at = start; kind === "code" && at < end; at++) {
      if (script[at] === ";") endAt(at);
      else outline += script[at];
    }
  }
  endAt(script.length);
  return statements;
}
