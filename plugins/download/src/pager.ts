import { JsonNumber, type JsonValue } from "@mqb/json";
import { type CursorRules, followsUrls, nextCursor, type ReceivedPage, textOf, valueAt } from "@mqb/net/http-client";
import { errors, type Logger, type MqbError } from "@mqb/sdk";
import type { DownloadConfig } from "./config.ts";
import { type PageRequest, paramsOf, type Slot, slotsOf, withCursor } from "./page-request.ts";
import type { PageSigns } from "./page-signs.ts";

/** A filtered scan can return empty pages before its end, but a feed can return them forever. */
const MAX_EMPTY_PAGES = 100;
/** A parameter with which the user starts after the first record. */
const STARTS_LATER =
  /[?&][^=&]*(?:(?<!per.?)page(?:=(?![01]\b)|\W*number)|offset=(?!0\b)|skip=(?!0\b)|start(?![_-]?(?:date|time))|cursor|after|pagetoken|page_token)/i;
const USUAL_PAGE_SIZES: ReadonlySet<number> = new Set([10, 20, 25, 30, 50, 100, 200, 250, 500, 1000]);
const PAGING_HINT =
  "add the API's paging to the URL: page_param=page, offset_param=offset, cursor_param=cursor&cursor_at=/next, or cursor_param=after&cursor_field=id; max_pages=1 reads only this page";

/** One way to request the next page. Without `param`, the cursor is a path. */
interface Method {
  readonly rules: CursorRules;
  readonly param?: string;
  /** A cursor from a response header. */
  readonly value?: string;
  /** `param` names a request header. */
  readonly isHeader?: boolean;
  /** Nothing in the response names `param`. */
  readonly isGuess?: boolean;
  /** For a cursor that counts: its current value, and what it counts. */
  readonly counter?: { readonly value: number; readonly unit: "pages" | "records" };
}

interface Candidate {
  readonly method: Method;
  readonly slot: Slot | undefined;
  readonly request: PageRequest;
}

/** A page whose records were all read. */
export interface ReadPage extends Omit<ReceivedPage, "cursor"> {
  readonly signs: PageSigns;
}

/**
 * Chooses the request for each further page, from the options or else from the signs in a response. It fails instead of
 * ending if a response indicates records that it cannot reach. `pages` and `records` count what was passed to `next`.
 *
 * A response rarely names the parameter for its next page, so page 2 has several `candidates`. The first of them is the
 * current one, and `retry` discards it. Later pages use the slot of the one that worked.
 */
export class Pager {
  pages = 0;
  /** The request for the page that is being read. */
  request: PageRequest;
  private readonly config: DownloadConfig;
  private readonly target: string;
  private readonly log: Logger;
  private readonly requested = new Set<string>();
  private candidates: Candidate[] = [];
  /** Reported if no candidate works. */
  private failure: MqbError | undefined;
  private hint = PAGING_HINT;
  private records = 0;
  private emptyPages = 0;
  private firstTotal: number | undefined;
  /** The signs of the latest page. */
  private signs: PageSigns | undefined;

  constructor(config: DownloadConfig, first: PageRequest, target: string, log: Logger) {
    this.config = config;
    this.request = first;
    this.target = target;
    this.log = log;
  }

  /** The parameter with which the current page was requested, unless it came from a link. */
  get param(): string | undefined {
    return this.candidates[0]?.slot?.param;
  }

  /** Whether the current page is requested only because the one before was full, so that it may not exist. */
  get isSpeculative(): boolean {
    const { hasMore, total, pages } = this.signs ?? {};
    const counts = this.candidates[0]?.method.counter !== undefined;
    return counts && !hasMore && (total ?? pages) === undefined && this.signs?.size !== undefined;
  }

  /**
   * Replaces a request that was rejected with `cause`, or else whose page has no new records.
   * @throws If there is no other way to request the page.
   */
  retry(cause?: unknown, problem = "repeats the one before"): void {
    const { param, pages } = this;
    const reason = cause
      ? `requesting page 2 with the parameter "${param}" failed`
      : `it has more pages, but ignores the parameter "${param}": page ${pages + 1} ${problem}`;
    if (pages > 1) throw this.incomplete(reason);
    this.failure ??= this.incomplete(reason, cause);
    this.candidates.shift();
    if (!this.candidates[0]) throw this.failure;
    this.request = this.candidates[0].request;
  }

  /** Sets `request` to the page after this one. Returns `false` at the end. */
  next(page: ReadPage): boolean {
    const { signs, count } = page;
    // An API may take a parameter that it does not know for a filter, which nothing matches.
    if (count === 0 && this.pages === 1 && this.candidates[0]?.method.isGuess && !this.isSpeculative) {
      this.retry(undefined, "is empty");
      return true;
    }
    this.signs = signs;
    this.pages += 1;
    this.records += count;
    this.emptyPages = count === 0 ? this.emptyPages + 1 : 0;
    if (this.pages === 1) this.readFirst(signs);
    if (this.pages === this.config.max_pages) return false;
    const current = { ...this.request, url: page.url };
    this.requested.add(keyOf(current));
    const methods = signs.hasMore === false ? [] : (this.configured(page) ?? this.detected(page));
    this.candidates = this.candidatesOf(methods, page, current);
    const request = this.candidates[0]?.request;
    if (request && !this.requested.has(keyOf(request)) && this.emptyPages < MAX_EMPTY_PAGES) {
      this.request = request;
      return true;
    }
    if (request && (count > 0 || this.emptyPages === MAX_EMPTY_PAGES))
      throw this.incomplete(`page ${this.pages} leads to no new records`);
    this.checkEnd(signs);
    if (methods.length === 0 && count > 0 && signs.hasMore !== false) this.checkUnfollowed(page);
    return false;
  }

  private incomplete(reason: string, cause?: unknown): MqbError {
    return errors.INVALID_RESPONSE(
      { target: this.target, reason },
      { hint: this.hint, ...(cause !== undefined && { cause }) },
    );
  }

  private readFirst({ total, token, further, suspect, header }: PageSigns): void {
    this.firstTotal = total;
    const pointer = token?.pointer ?? further ?? suspect;
    if (pointer === undefined && !header) return;
    const options = `cursor_param=NAME${pointer === undefined ? "" : `&cursor_at=${pointer}`}`;
    this.hint = `add ${options} to the URL, where NAME is the API's parameter for that cursor; max_pages=1 reads only this page`;
  }

  private candidatesOf(methods: readonly Method[], page: ReadPage, current: PageRequest): Candidate[] {
    const used = this.candidates[0]?.slot;
    const same = methods.find(({ param }) => param === used?.param);
    return (this.pages === 1 ? methods : [same ?? methods[0] ?? []].flat()).flatMap((method): Candidate[] => {
      const { rules, param, isHeader } = method;
      const cursor = this.cursorOf(method, page);
      if (cursor === undefined) return [];
      if (followsUrls(rules) || param === undefined)
        return [{ method, slot: undefined, request: { ...current, url: new URL(page.url).origin + textOf(cursor) } }];
      const slots: Slot[] = isHeader ? [{ param, place: "header" }] : slotsOf(current, param);
      return (used && same ? [used] : slots).map((slot) => ({
        method,
        slot,
        request: withCursor(current, slot, cursor, rules.response ?? undefined),
      }));
    });
  }

  private configured({ signs }: ReadPage): Method[] | undefined {
    const { page_param, offset_param, cursor_param, cursor_at, cursor_field } = this.config;
    if (page_param != null) return this.counting(page_param, "pages");
    if (offset_param != null) return this.counting(offset_param, "records");
    const param = cursor_param;
    if (param == null) return undefined;
    if (cursor_field != null) return [{ rules: { item: `/${cursor_field.replaceAll(".", "/")}` }, param }];
    const earlier = this.candidates[0]?.method.rules.response;
    const response = cursor_at ?? earlier ?? signs.token?.pointer ?? signs.further ?? signs.suspect;
    if (response === undefined && signs.header) return [{ rules: {}, param, value: signs.header.value }];
    if (response === undefined && this.pages === 1 && signs.hasMore)
      throw this.incomplete("the response has no cursor");
    return [{ rules: { response: response ?? "/next_cursor", end_when_missing: true }, param }];
  }

  /** A request without a page number may be for page 0 or for page 1, so page 1 is tried before page 2. */
  private counting(param: string, unit: "pages" | "records"): Method[] {
    const value = paramsOf(this.request).find(([name]) => name === param)?.[1];
    const unknown = unit === "pages" ? [0, 1] : [0];
    const values = value == null ? unknown : [Number(textOf(value))];
    return values.map((value) => ({ rules: {}, param, counter: { value, unit } }));
  }

  private detected(read: ReadPage): Method[] {
    const { link, token, header, page, offset, hasMore, total = 0, pages = 0 } = read.signs;
    if (link) return [{ rules: link }];
    if (token) return token.params.map((param) => ({ rules: { response: token.pointer }, param }));
    if (header && /^(?:https?:\/)?\/.*\?/.test(header.value)) return [{ rules: { next_url: "" }, value: header.value }];
    if (header)
      return [{ rules: {}, param: header.param ?? header.name, value: header.value, isHeader: !header.param }];
    const earlier = this.candidates[0]?.method;
    // An API that has linked its pages omits the link on the last one.
    if (earlier && earlier.param === undefined && !hasMore) return [];
    if (!hasMore && total <= this.records && pages <= this.pages && !this.isFull(read)) return [];
    if (earlier?.rules.item != null) return [earlier];
    if (earlier?.counter) return this.counting(earlier.param!, earlier.counter.unit);
    const reported = [
      ...(offset
        ? [{ rules: {}, param: offset.param, counter: { value: offset.value, unit: "records" as const } }]
        : []),
      ...(page ? [{ rules: {}, param: page.param, counter: { value: page.value, unit: "pages" as const } }] : []),
    ];
    if (reported.length > 0) return pages > 0 ? reported.reverse() : reported;
    return this.pages === 1 ? this.guessed(read).map((method) => ({ ...method, isGuess: true })) : [];
  }

  /** The usual parameters, for a response that has more records and does not say how to request them. */
  private guessed({ json, signs }: ReadPage): Method[] {
    // The conventions of Stripe and OpenAI.
    if (valueAt(json, "/object") === "list") {
      const param = valueAt(json, "/last_id") === undefined ? "starting_after" : "after";
      return [{ rules: { item: "/id" }, param }];
    }
    if (signs.further ?? signs.suspect) return [];
    return [
      ...["page", "_page"].flatMap((param) => this.counting(param, "pages")),
      ...["offset", "skip", "$skip"].flatMap((param) => this.counting(param, "records")),
    ];
  }

  /** Whether a page has the stated size, and nothing else says whether another follows. */
  private isFull({ signs: { size, total, pages, isEnd }, count }: ReadPage): boolean {
    if (count !== size || total !== undefined || pages !== undefined || isEnd) return false;
    return this.pages === 1 ? !STARTS_LATER.test(this.config.url) : this.candidates[0]?.method.counter !== undefined;
  }

  private cursorOf({ rules, counter, value }: Method, page: ReadPage): JsonValue | undefined {
    if (value !== undefined && !followsUrls(rules)) return value;
    const { signs, count } = page;
    if (count === 0 && (counter || rules.item != null)) return undefined;
    if (counter && !signs.hasMore && this.isLast(counter, page)) return undefined;
    const cursor: JsonValue = counter ? JsonNumber.of(counter.value) : null;
    const step = counter?.unit === "pages" ? 1 : count;
    return nextCursor(rules, { ...page, json: value ?? page.json, cursor, count: step }, (reason) =>
      this.incomplete(reason),
    );
  }

  private isLast(
    { value, unit }: NonNullable<Method["counter"]>,
    { signs: { total, pages }, count }: ReadPage,
  ): boolean {
    if (unit === "pages" && pages !== undefined) {
      // Pages may be numbered from 0.
      return value >= pages || this.pages >= pages;
    }
    // A total that does not exceed this page may only be its size.
    return total !== undefined && total > count && (unit === "pages" ? this.records : value + count) >= total;
  }

  private checkEnd({ hasMore, total, pages }: PageSigns): void {
    if (hasMore && this.emptyPages === 0) throw this.incomplete(`page ${this.pages} says that there are more records`);
    if (STARTS_LATER.test(this.config.url)) return;
    // Records may be added or removed while the pages are read.
    const expected = Math.min(total ?? Infinity, this.firstTotal ?? 0);
    if (expected > this.records) throw this.incomplete(`it reports ${expected} records, but returned ${this.records}`);
    if (this.pages === 1 && this.records > 0 && (pages ?? 0) > 1) throw this.incomplete(`it reports ${pages} pages`);
  }

  /** For a page with records that shows no known way to a next one. */
  private checkUnfollowed({ signs: { further, suspect, total, isEnd, pages }, count }: ReadPage): void {
    const isFirst = this.pages === 1;
    const hasAll = total !== undefined && total <= this.records;
    // A total that is reached on the first page may only be its size.
    if (further && (isFirst || !hasAll))
      throw this.incomplete(`"${further}" of page ${this.pages} refers to another page`);
    if (!isFirst || isEnd || pages !== undefined) return;
    if (suspect && !hasAll) throw this.incomplete(`"${suspect}" may be the cursor of another page`);
    const { pathname, search } = new URL(this.config.url);
    if (hasAll || !USUAL_PAGE_SIZES.has(count) || /\.\w+$/.test(pathname) || search.includes(`=${count}`)) return;
    this.log.warn(`${this.target} returned exactly ${count} records; if they are only its first page, ${PAGING_HINT}`);
  }
}

function keyOf({ url, headers = {}, body = "" }: PageRequest): string {
  return [url, ...Object.values(headers), body].join(" ");
}
