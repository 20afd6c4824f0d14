import { isUtf8 } from "node:buffer";
import { isJsonArray, isJsonObject, type JsonValue, parseJson } from "@mqb/json";
import { asBuffer, errors, type MessageBatch } from "@mqb/sdk";
import { parseTemplate, type Token } from "@mqb/sdk/unstable";

/** @throws A `config` error for a token that does not name a part of the message. */
function checkToken(token: Token): Token {
  if (token.filter === undefined && ["payload", "metadata", "id", "body"].includes(token.source.from)) return token;
  const reason = "columns and lookup_query support only payload, metadata and message tokens, without filters";
  throw errors.INVALID_CONFIG({ target: "ClickHouse", reason });
}

/** Parses a value of `columns`: exactly one token, or else a literal. */
export function parseColumn(text: string): Token | string {
  const [first = "", ...rest] = parseTemplate(text, process.env);
  if (rest.length > 0) return text;
  return typeof first === "string" ? first : checkToken(first);
}

/** Returns a function that reads the values of tokens from one message. A missing value is `undefined`. */
export function tokenReader(
  batch: MessageBatch,
  index: number,
  target: string,
): (token: Token) => JsonValue | undefined {
  let payload: JsonValue | undefined;
  return ({ source }) => {
    if (source.from === "metadata") return batch.metadata(index).get(source.key);
    if (source.from === "id") return batch.id(index);
    const bytes = batch.payload(index);
    if (source.from === "payload") {
      payload ??= parseJson(bytes);
      if (source.path.length > 0 && !isJsonObject(payload) && child(payload, source.path[0]!) === undefined)
        throw errors.REJECTED({ target, reason: "the payload is not a JSON object" });
      return source.path.reduce<JsonValue | undefined>(child, payload);
    }
    if (isUtf8(bytes)) return asBuffer(bytes).toString();
    throw errors.REJECTED({ target, reason: "the payload is not valid UTF-8" });
  };
}

function child(value: JsonValue | undefined, step: string): JsonValue | undefined {
  if (isJsonObject(value)) return value.get(step);
  return isJsonArray(value) ? value[Number(step)] : undefined;
}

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
