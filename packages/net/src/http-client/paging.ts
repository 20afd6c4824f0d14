/** How the cursor of an API's next page follows from a response. */
import type { IncomingHttpHeaders } from "node:http";
import { JsonNumber, type JsonValue, writeJson } from "@mqb/json";
import { resolvePointer } from "./pointer.ts";

/** Where the next cursor comes from. Strings are JSON pointers. Without any rule, the cursor counts the items. */
export interface CursorRules {
  /** The cursor in the response. */
  readonly response?: string | null | undefined;
  /** The cursor in the last item. */
  readonly item?: string | null | undefined;
  /** The URL of the next page in the response. */
  readonly next_url?: string | null | undefined;
  /** Follow the `Link` header. */
  readonly link?: boolean | undefined;
  /** Added to the value at `item`. */
  readonly add?: number | null | undefined;
  readonly end_when_missing?: boolean | undefined;
}

/** The response to the request for one page. */
export interface ReceivedPage {
  /** The URL of the request. */
  readonly url: string;
  /** The cursor of the request. */
  readonly cursor: JsonValue;
  readonly headers: IncomingHttpHeaders;
  readonly json: JsonValue | undefined;
  /** The number of items. */
  readonly count: number;
  readonly last: JsonValue | undefined;
}

/** Creates the error for a response that does not match the rules. */
type Invalid = (reason: string) => Error;

/** Returns the value at a JSON pointer, or `undefined` if either is missing. */
export function valueAt(root: JsonValue | undefined, pointer: string | null | undefined): JsonValue | undefined {
  return pointer == null ? undefined : (resolvePointer(root, pointer) as JsonValue | undefined);
}

/** A string without its quotes, or any other value as JSON. */
export function textOf(value: JsonValue): string {
  if (value instanceof JsonNumber) return value.text;
  return typeof value === "string" ? value : writeJson(value).toString();
}

/** Whether each cursor is the path and query of a request. */
export function followsUrls(rules: CursorRules): boolean {
  return rules.link === true || rules.next_url != null;
}

/** Returns the target of `Link: <…>; rel="next"`. */
export function nextLink(headers: IncomingHttpHeaders): string | undefined {
  const links = [...String(headers["link"] ?? "").matchAll(/<([^<>]*)>([^<]*)/g)];
  return links.find(([, , params]) => /\brel\s*=\s*(?:next\b|"(?:[^"]* )?next[ "])/i.test(params!))?.[1];
}

/** Returns the cursor of the next page, or `undefined` at the end. A page without items may keep its own cursor. */
export function nextCursor(rules: CursorRules, page: ReceivedPage, invalid: Invalid): JsonValue | undefined {
  if (followsUrls(rules)) return nextPath(rules, page, invalid);
  if (rules.response == null)
    return page.count === 0 ? page.cursor : advanceCursor(rules, page.cursor, page.count, page.last, invalid);
  const next = valueAt(page.json, rules.response);
  if (next === undefined && !rules.end_when_missing)
    throw invalid(`the response has no cursor at "${rules.response}"; set end_when_missing if that is its end`);
  return next === null || next === "" ? undefined : next;
}

/** Returns the cursor after `count` items, of which `last` is the last, for a cursor that counts or is in the items. */
export function advanceCursor(
  { item, add }: CursorRules,
  cursor: JsonValue,
  count: number,
  last: JsonValue | undefined,
  invalid: Invalid,
): JsonValue {
  const value = item == null ? cursor : valueAt(last, item);
  const increment = item == null ? count : add;
  if (value == null) throw invalid(`an item has no cursor at "${item}"`);
  if (increment == null) return value;
  if (!/^-?\d+$/.test(textOf(value))) throw invalid("the cursor is not an integer");
  const sum = BigInt(textOf(value)) + BigInt(increment);
  return typeof value === "string" ? String(sum) : JsonNumber.of(sum);
}

/**
 * Credentials are sent with every request, so the next page must be on the same server. Its scheme is ignored, because
 * an application behind a TLS proxy often links to itself with `http:`.
 */
function nextPath(
  rules: CursorRules,
  { url: base, headers, json }: ReceivedPage,
  invalid: Invalid,
): string | undefined {
  const next = rules.link ? nextLink(headers) : valueAt(json, rules.next_url);
  if (next == null || next === "") return undefined;
  const url = URL.parse(textOf(next), base);
  if (url?.host !== new URL(base).host) throw invalid("the next page is on another origin");
  return url.pathname + url.search;
}
