import type { Diagnostic } from "@mqb/core/plugin";
import { errors } from "../errors.ts";
import type { Statement } from "./parse.ts";

const TOKEN = "\u0001";
const WRITES = /^\s*(?:with\b[\s\S]*\b)?(insert|update|delete|merge|replace|truncate|drop|alter|create)\b/i;

/** Returns the errors and warnings for a `lookup_query`. */
export function checkLookup(statement: Statement): Diagnostic[] {
  const { outline, tokens } = statement;
  const diagnostics: Diagnostic[] = [];
  const reject = (reason: string): void => {
    const { code, message } = errors.STATEMENT({ field: "lookup_query", reason });
    diagnostics.push({ level: "error", path: ["lookup_query"], code, message });
  };
  if (isBatched(outline)) {
    const outside = tokens.filter((_, i) => !isInside(outline, i));
    if (outside.length > 0) reject(`a token inside IN (…) cannot be combined with ${outside.join(", ")}`);
    if (/\blimit\b/i.test(outline))
      reject("a token inside IN (…) looks up many messages at once, so LIMIT would drop results");
  }
  const writes = writingVerb(statement);
  if (writes !== undefined) {
    const message = `lookup_query writes (${writes.toUpperCase()}): each message that is looked up changes the database`;
    diagnostics.push({ level: "note", path: ["lookup_query"], code: "MQB_SQL_LOOKUP_WRITES", message });
  }
  return diagnostics;
}

/** Returns the keyword with which a statement writes, or `undefined` if it only reads. */
export function writingVerb({ outline }: Statement): string | undefined {
  return WRITES.exec(outline)?.[1];
}

/** Whether a token is inside `IN (…)`. */
function isBatched(outline: string): boolean {
  return new RegExp(`\\bin\\s*\\(\\s*${TOKEN}`, "i").test(outline);
}

function isInside(outline: string, token: number): boolean {
  let at = -1;
  for (let i = 0; i <= token; i++) at = outline.indexOf(TOKEN, at + 1);
  return /\bin\s*\(\s*$/i.test(outline.slice(0, at));
}
