/** Recognizes the conventions with which APIs refer to their other pages. */
import type { IncomingHttpHeaders } from "node:http";
import { type Leaf, leavesOf, type Paging, stepsOf } from "@mqb/dataset";
import { isJsonArray, isJsonObject, JsonNumber, tryParse } from "@mqb/json";
import { type CursorRules, nextLink, textOf, valueAt } from "@mqb/net/http-client";
import { type PageRequest, paramsOf } from "./page-request.ts";

/** A parameter and its value for the current page. */
interface Counter {
  readonly param: string;
  readonly value: number;
}

/** What one response says about the other pages. */
export interface PageSigns {
  /** Where the URL of the next page is. */
  readonly link: CursorRules | undefined;
  /** The cursor of the next page, and the parameters that conventionally take it. */
  readonly token: { readonly pointer: string; readonly params: readonly string[] } | undefined;
  /** A header with the cursor of the next page. Without `param`, the next request conventionally repeats the header. */
  readonly header: { readonly name: string; readonly value: string; readonly param: string | undefined } | undefined;
  readonly hasMore: boolean | undefined;
  /** The pointer of any value that refers to another page. */
  readonly further: string | undefined;
  /** The pointer of a value whose name or place suggests a cursor. */
  readonly suspect: string | undefined;
  /** The response has a place for its next page, which may be empty. */
  readonly isEnd: boolean;
  /** The response has an array of objects and fields for paging, but no id of its own. */
  readonly isList: boolean;
  /** The number of records on a full page. */
  readonly size: number | undefined;
  /** The number of records on all pages. */
  readonly total: number | undefined;
  readonly pages: number | undefined;
  readonly page: Counter | undefined;
  readonly offset: Counter | undefined;
}

const NEXT = /^(?:odata)?next(?:page|records)?(?:url|uri|link|href)?$/;
const URL_START = /^(?:https?:\/\/|\/[\w.-]+[/?]|\?|[\w./-]+\?[\w$%[\]]+=)/i;
const TOKEN =
  /^(?:(?:next|end|after)(?:page|continuation|pagination)?(?:cursor(?:mark)?|token|marker|key)|next(?:page|offset|after|start|maxid)?|continue|continuation(?:token)?|(?:page|pagination)token|cursor|after|offset|scrollid|bookmark)$/;
/** A value in or below such a field refers to another page, even if it is unknown how to request that page. */
const FURTHER =
  /^(?:(?:odata|fetch)?next(?!sync)(?:page.*|results?|set|.*(?:cursor.*|token|marker|key|id|offset|start.*|index|batch|chunk|position|pointer|ref|link|url|uri|href|query|params|since|from|after|seq.*))?|continu(?:e|ation.*)|lastevaluated.*|pagingstate|searchafter|more(?:url|link|token))$/;
/** The names that APIs give to cursors, and to the objects that hold them. */
const SUSPECT =
  /cursor|token|marker|bookmark|scroll|resum|checkpoint|^(?:next.*|after|since(?:id)?|(?:last|max|min|end)(?:id|key|seq.*)|pagin.*|page(?:info|key|state|handle)|position)$/;
const NOT_SUSPECT =
  /prev|before|first|start|current|self|sync|csrf|xsrf|access|refresh|auth|session|tokens|sort|order|dir|type|link|url|href|count|total|size|limit|update|(?:time|date)$|^(?:perpage|last|lastpage|path|has.*)$/;
const NO_CURSOR = /^(?:|0|-1|null|false|\[\]|\{\})$/;
const NEXT_HEADER =
  /^(?:x-)?(?:[a-z]+-)?(?:next-?(page|offset|cursor|token|page-token|marker|id|key|url|link)|(cursor)(?:-next)?)$/;
const CONTINUATION_HEADER = /^(?:x-)?(?:[a-z]+-)?continuation(?:-?token)?$/;
const HAS_MORE =
  /^(?:(?:has|is)?more(?:results|pages|items|data|records|rows)?(?:available|incollection)?|hasnext(?:page)?|(?:is)?truncated|exceededtransferlimit)$/;
const REMAINING = /^remaining(?:count|items|records|results)?$/;
const IS_LAST = /^(?:(?:is)?last(?:page)?|done|endofstream)$/;
const TOTAL =
  /^(?:total(?:count|items|results|records|elements|size|rows|entries|hits|matches|found|objects|(?:record|result|item|row)s?count|numberof.*)?|(?:odata|record|result|item|row)?s?count|recordstotal|num(?:found|results)|nbhits|numbermatched)$/;
const PAGES = /^(?:totalpages|lastpage|pages|(?:total)?pages?count|numberofpages|nbpages|numpages)$/;
const PAGE = /^(?:page|currentpage|pagenumber|pageno)$/;
const SIZE = /^(?:perpage|pagesize|itemsperpage|hitsperpage)$/;
const OFFSET = /^(?:offset|skip|start|startat|startindex)$/;
const PARAMS_OF_TOKEN: ReadonlyMap<string, readonly string[]> = new Map([
  ["next", ["cursor", "next", "after"]],
  ["endcursor", ["after", "cursor"]],
  ["aftercursor", ["cursor", "after", "page[after]"]],
  ["nextcursor", ["cursor", "start_cursor", "after"]],
  ["nexttoken", ["pagination_token", "token"]],
]);

/** @param request Its parameters may have the page number, the offset or the page size. */
export function signsOf(body: readonly Leaf[], headers: IncomingHttpHeaders, request: PageRequest): PageSigns {
  const leaves = [...body, ...leavesOfHeaders(headers)];
  const lists = body.filter(({ value }) => isJsonArray(value) && value.some(isJsonObject));
  const numbers = (matches: (name: string) => boolean): number[] =>
    leaves.flatMap(({ name, parent, value }) => (matches(name === "value" ? parent : name) ? integersOf(value) : []));
  const totals = [
    ...numbers((name) => TOTAL.test(name) || lists.some((list) => counts(name, list.name))),
    ...integersOf(headers["content-range"]?.match(/^(?!bytes).*\/(\d+)$/)?.[1]),
  ];
  const params = paramsOf(request);
  const counter = (pattern: RegExp, paramOf: (key: string) => string): Counter | undefined =>
    [
      ...params.filter(([key]) => pattern.test(nameOf(key))),
      ...leaves.filter(({ name }) => pattern.test(name)).map(({ key, value }) => [paramOf(key), value] as const),
    ].flatMap(([param, text]) => integersOf(text).map((value) => ({ param, value })))[0];
  const page = counter(PAGE, (key) => (/no$/i.test(key) ? key : "page"));
  const offset = counter(OFFSET, (key) => key);
  const cursors = body.filter((leaf) => !lists.includes(leaf));
  const further = cursors.filter(({ pointer }) => stepsOf(pointer).some((step) => FURTHER.test(step)));
  const suspects = cursors.filter(isSuspect);
  const hasPaging = further.length + suspects.length > 0 || body.some(({ name }) => HAS_MORE.test(name));
  return {
    link: nextLink(headers) === undefined ? linkOf(body) : { link: true },
    token: tokenOf(body),
    header: headerOf(headers),
    hasMore: hasMoreOf(leaves),
    further: further.find(isCursor)?.pointer,
    suspect: suspects.find(isCursor)?.pointer,
    isEnd: further.length > 0 || headers["link"] !== undefined,
    isList: hasPaging && lists.length > 0 && !body.some(({ name }) => /^(?:id|uuid)$/.test(name)),
    size: (counter(SIZE, String) ?? ((page ?? offset) && counter(/^(?:limit|size|maxresults)$/, String)))?.value,
    total: totals.length > 0 ? Math.max(...totals) : undefined,
    pages: numbers((name) => PAGES.test(name))[0],
    page,
    offset,
  };
}

export function pagingOf({ link, token, hasMore, isList, total, pages, page, offset }: PageSigns): Paging {
  const isCounted = total !== undefined && (page ?? offset) !== undefined;
  if (link || isCounted || isList || /next.|cursor|continuation/i.test(token?.pointer ?? "")) return "certain";
  return hasMore || pages !== undefined ? "possible" : "none";
}

/** Reads headers such as `X-WP-Total`, `Pagination-Page-Count` and `X-Pagination: {…}` like the fields of a body. */
function leavesOfHeaders(headers: IncomingHttpHeaders): Leaf[] {
  return Object.entries(headers).flatMap(([header, value]) => {
    if (typeof value !== "string" || !/total|pag|more|count/.test(header) || /rate|quota|retry/.test(header)) return [];
    const key = header.replace(/^(?:x-)?(?:(?:wp|pagination|paging)-)?/, "").replaceAll("-", "_");
    const json = value.startsWith("{") ? tryParse(Buffer.from(value)) : undefined;
    return leavesOf(isJsonObject(json) ? json : new Map([[key, value]]));
  });
}

/** Whether a field such as `total_users` or `user_count` counts the array `users`. */
function counts(name: string, list: string): boolean {
  return /total|count/.test(name) && name.replace(/^total|s?(?:count|total)?$/g, "") === list.replace(/s$/, "");
}

function hasMoreOf(leaves: readonly Leaf[]): boolean | undefined {
  const flags = leaves.flatMap(({ name, parent, value }) => {
    const isFlag = HAS_MORE.test(name) || (REMAINING.test(name) && /^(?:|meta|pag.*)$/.test(parent));
    const text = isFlag && !isJsonArray(value) ? textOf(value) : "";
    return /^(?:true|false|yes|no|\d+)$/i.test(text) ? !/^(?:false|no|0)$/i.test(text) : [];
  });
  if (flags.length > 0) return flags.includes(true);
  const isLast = leaves.find(({ name, value }) => IS_LAST.test(name) && typeof value === "boolean")?.value;
  return isLast === undefined ? undefined : !isLast;
}

function linkOf(leaves: readonly Leaf[]): CursorRules | undefined {
  for (const { name, parent, pointer, value } of leaves) {
    const isNext = NEXT.test(name) || (NEXT.test(parent) && /^(?:href|url|uri|link)$/.test(name));
    if (isNext && typeof value === "string" && URL_START.test(value)) return { next_url: pointer };
    if (!/^links?$/.test(name) || !isJsonArray(value)) continue;
    const index = value.findIndex((link) => (valueAt(link, "/rel") ?? valueAt(link, "/relation")) === "next");
    if (index >= 0) return { next_url: `${pointer}/${index}/${valueAt(value[index], "/href") ? "href" : "url"}` };
  }
  return undefined;
}

function tokenOf(leaves: readonly Leaf[]): PageSigns["token"] {
  const tokens = leaves.filter(({ name, parent, value }) => {
    if (name === "startingafter") return parent === "next" && typeof value === "string";
    // A numeric `offset` is that of the current page.
    if (!TOKEN.test(name) || (name === "offset" && integersOf(value).length > 0)) return false;
    return typeof value === "string" ? value !== "" : value instanceof JsonNumber && value.text !== "0";
  });
  const token = tokens.find(({ name }) => name.startsWith("next")) ?? tokens[0];
  if (!token) return undefined;
  const { name, key, pointer, value } = token;
  if (name === "next" && value instanceof JsonNumber)
    return { pointer, params: Number(value.text) <= 2 ? ["page", "offset"] : ["offset", "cursor", "page"] };
  const unprefixed = key.replace(/^next[_-]?(\w)/i, (_, first: string) => first.toLowerCase());
  const usual = PARAMS_OF_TOKEN.get(name) ?? [unprefixed];
  return { pointer, params: [...new Set(name === "nexttoken" ? [key, ...usual] : [...usual, key])] };
}

function headerOf(headers: IncomingHttpHeaders): PageSigns["header"] {
  for (const [name, value] of Object.entries(headers)) {
    if (typeof value !== "string" || NO_CURSOR.test(value)) continue;
    const match = NEXT_HEADER.exec(name);
    const param = (match?.[1] ?? match?.[2])?.replace("-", "_");
    if (param !== undefined || CONTINUATION_HEADER.test(name)) return { name, value, param };
  }
  return undefined;
}

/** Below `paging` or `cursors`, any string may be a cursor. A number needs a name of its own. */
function isSuspect({ pointer, name, parent, value }: Leaf): boolean {
  if (stepsOf(pointer).some((step) => NOT_SUSPECT.test(step))) return false;
  return SUSPECT.test(name) || (SUSPECT.test(parent) && typeof value === "string" && integersOf(value).length === 0);
}

function isCursor({ value }: Leaf): boolean {
  return !NO_CURSOR.test(textOf(value));
}

function nameOf(key: string): string {
  return key.toLowerCase().replace(/[^a-z]/g, "");
}

function integersOf(value: unknown): number[] {
  const text = value instanceof JsonNumber ? textOf(value) : value;
  return typeof text === "string" && /^\d{1,15}$/.test(text) ? [Number(text)] : [];
}
