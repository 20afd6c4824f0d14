import { errors, parseTemplate, type Token } from "@mqb/sdk";
import { checkToken } from "./tokens.ts";

export interface LookupQuery {
  /** The SQL around the tokens: one part more than there are tokens. */
  readonly parts: readonly string[];
  readonly tokens: readonly Token[];
  /** The column to the left of `IN (token)` in a batched query. */
  readonly keyColumn: string | undefined;
}

const TOKEN = "\uE000";
const STRING_OR_COMMENT = /`[^`]*`|"[^"]*"|'(?:[^'\\]|\\.)*'|--[^\n]*|\/\*.*?\*\//gs;
const BATCHED = /(\w+)[`"]?\s+(?:GLOBAL\s+)?IN\s*\(\s*\uE000(?:\s*::\s*\w+(?:\([^()]*\))?)?\s*\)/i;
const PLAIN_LIMIT = /\bLIMIT\b(?!\s+\d+(?:\s*(?:,|OFFSET)\s*\d+)?\s+BY\b)/i;

/** @throws A `config` error if the query cannot be used for lookups. */
export function parseLookup(query: string): LookupQuery {
  const invalid = (reason: string) => errors.INVALID_CONFIG({ target: "the lookup_query of ClickHouse", reason });
  const segments = parseTemplate(query, process.env);
  const tokens = segments.filter((segment) => typeof segment !== "string").map(checkToken);
  const text = segments.map((segment) => (typeof segment === "string" ? segment : TOKEN)).join("");
  const outline = text.replace(STRING_OR_COMMENT, (match) => {
    if (match.includes(TOKEN)) throw invalid("a token is a query parameter and cannot be inside quotes or a comment");
    return /^[`"]/.test(match) ? match : " ";
  });
  if (/\bFORMAT\s+(?:JSON|CSV|TSV|Tab|Pretty|Row|Native|Values)\w*[\s;]*(?:$|SETTINGS\b)/i.test(outline))
    throw invalid("remove the FORMAT clause");
  const column = BATCHED.exec(outline)?.[1];
  const keyColumn = column?.toUpperCase() === "NOT" ? undefined : column;
  if (keyColumn && tokens.length > 1) throw invalid("a query with IN (token) is batched and cannot have another token");
  if (keyColumn && PLAIN_LIMIT.test(outline))
    throw invalid(`LIMIT would apply to the whole batch; use LIMIT 1 BY ${keyColumn}`);
  return { parts: text.split(TOKEN), tokens, keyColumn };
}
