/** The `user:password@` or `token@` part of a URL within a string. */
interface UserInfo {
  readonly scheme: string;
  /** The offset after `://`. */
  readonly start: number;
  /** Undefined for a bare token. */
  readonly user: string | undefined;
  readonly password: string;
  /** The offset of the `@`. */
  readonly end: number;
}

const MAX_SCHEME_LENGTH = 32;
/** After an `@`, this starts the next URL of a list, which can have its own login. */
const NEXT_URL = /,\s?[a-z][a-z0-9+._-]{0,31}:\/\//i;
/** Schemes in which user info without a password is a user name. In others, such as `nats:`, it may be a token. */
const USER_ONLY_SCHEMES =
  /^(?:(?:postgres(?:ql)?|mysql|mariadb)(?:-cdc)?|pgcdc|mongodb(?:\+srv)?|rediss?(?:\+sentinel)?|valkeys?|redis_streams|amqps?|rabbitmqs?|clickhouses?|sftp|ssh|abfss?)$/i;

/**
 * Finds the user info of all URLs in a string, in linear time. A password may contain unencoded delimiters, so it
 * extends to the last `@` before the URL ends or a nested URL starts.
 */
export function userInfos(text: string): UserInfo[] {
  const found: UserInfo[] = [];
  if (!text.includes("@")) return found;

  const userInfo = userInfoReader(text);
  for (let at = text.indexOf("://"), from = 0; at >= 0; at = text.indexOf("://", from)) {
    const scheme = schemeBefore(text, at, from);
    from = at + 3;
    const info = scheme === "" ? undefined : userInfo(scheme, from);
    if (!info) continue;
    found.push(info);
    from = info.end;
  }
  return found;
}

function schemeBefore(text: string, end: number, from: number): string {
  let start = end;
  const first = Math.max(from, end - MAX_SCHEME_LENGTH);
  while (start > first && /[a-z0-9+._-]/i.test(text[start - 1]!)) start--;
  while (start < end && !/[a-z]/i.test(text[start]!)) start++;
  return text.slice(start, end);
}

function userInfoReader(text: string): (scheme: string, start: number) => UserInfo | undefined {
  const endOfUser = nextMatchFinder(text, /[:@/?#]/);
  const endOfUrl = nextMatchFinder(text, /[\s"|]/);
  const beginOfNested = nextMatchFinder(text, /[?&][\w.-]+=[a-z][a-z0-9+._-]*:/i);
  const beginOfNext = nextMatchFinder(text, NEXT_URL);
  const nextAt = nextMatchFinder(text, /@/);
  const last = lastAtSignFinder(text);
  const param = paramStartFinder(text);
  /** In `host:8080/path?mail=a@b`, the `@` belongs to a parameter and the colon introduces a port. */
  const isHost = (colon: number): boolean => {
    const port = /^\d{1,5}[/?]/.exec(text.slice(colon + 1, colon + 7));
    return port !== null && param(colon, nextAt(colon)) > colon + port[0].length;
  };
  return (scheme, start) => {
    const limit = Math.min(endOfUrl(start), beginOfNested(start), beginOfNext(nextAt(start)));
    const end = last(start, limit);
    const userEnd = endOfUser(start);
    if (end < 0 || userEnd > end) return undefined;
    const user = text.slice(start, userEnd);
    if (text[userEnd] === "@") {
      if (user === "" || USER_ONLY_SCHEMES.test(scheme)) return undefined;
      return { scheme, start, user: undefined, password: user, end: userEnd };
    }
    if (text[userEnd] !== ":" || isHost(userEnd)) return undefined;
    return { scheme, start, user, password: text.slice(userEnd + 1, end), end };
  };
}

export interface Range {
  readonly from: number;
  readonly to: number;
}

/** The password ranges in a string that is a single URI. Each extends from the colon to the last possible `@`. */
export function userPasswords(text: string): Range[] {
  const found: Range[] = [];
  const nested = nextMatchFinder(text, /[?&][\w.-]+=[a-z][a-z0-9+._-]{0,31}:/i);
  const beginOfNext = nextMatchFinder(text, NEXT_URL);
  const nextPipe = nextMatchFinder(text, /\|/);
  const nextAt = nextMatchFinder(text, /@/);
  const last = lastAtSignFinder(text);
  const param = paramStartFinder(text);
  for (const { 0: start, 1: user = "", 2: colon, index } of text.matchAll(/[a-z0-9+._-]:\/\/([^:@/?#|]*)(:?)/gi)) {
    const from = index + start.length;
    // Skip matches inside the previous password.
    if (from <= (found.at(-1)?.to ?? -1)) continue;
    const end = Math.min(nested(from), beginOfNext(nextAt(from)));
    const pipe = nextPipe(from);
    // An `@` after the first `|` belongs to a middleware if the preceding text looks like a host.
    const isHost = /^\d{1,5}(?:[/?|]|$)/.test(text.slice(from, Math.min(end, from + 6)));
    const to = last(from, pipe < end && (nextAt(from) < pipe || isHost) ? pipe : end);
    if (to < 0) continue;
    if (colon !== "") {
      if (!isHost || param(from, to) < 0) found.push({ from, to });
    } else if (text[from] === "@" && user !== "") found.push({ from: from - user.length, to: from });
  }
  return found;
}

/** The passwords that contain a character that would end a URL embedded in text. */
export function nonStandardPasswords(uri: string): Range[] {
  return userPasswords(uri).filter(({ from, to }) => /[|\s"]/.test(uri.slice(from, to)));
}

/** Whether a password contains an unencoded `/`, `?` or `#`, which makes the URL parse incorrectly. */
export function isAmbiguous(url: string): boolean {
  const text = url.replace(/\$\{[^{}]*\}/g, "x");
  const [, authority, rest = ""] = /^[a-z][a-z0-9+._-]{0,31}:\/\/([^/?#|]*)([^|]*)/i.exec(text) ?? [];
  if (authority === undefined) return false;
  const colon = authority.indexOf(":");
  if (colon >= 0 && authority.lastIndexOf("@") > colon) return /^[^#]*#[^&]*@|^[^?=]*\?[^=&]*@/.test(rest);
  if (colon < 0) return false;
  // `user:123/rest@host` also parses as a host, a port and a path. Only web URLs commonly have an `@` in their path.
  if (!/^(?:http|ws)s?:/i.test(text) && /:\d+$/.test(authority) && /^[^?]*(?:\?[^=&]*)?@/.test(rest)) return true;
  return !authority.split(",").every(isHost) && text.includes("@");
}

function isHost(text: string): boolean {
  return /^(?:\[[^\]]*\]|[^:]*)(?::(?:\d{1,5}|\*))?$/.test(text);
}

/**
 * Returns a function that finds the next match from an offset. Offsets must not decrease: the last match is cached,
 * which keeps the total time linear.
 */
function nextMatchFinder(text: string, pattern: RegExp): (from: number) => number {
  const regex = new RegExp(pattern.source, `${pattern.flags}g`);
  let next = -1;
  return (from) => {
    if (next >= from) return next;
    regex.lastIndex = from;
    next = regex.exec(text)?.index ?? text.length;
    return next;
  };
}

/** Finds the last `@` between `from` and `limit`, or -1. Neither argument may decrease between calls. */
function lastAtSignFinder(text: string): (from: number, limit: number) => number {
  let cached = { limit: -1, at: -1 };
  return (from, limit) => {
    if (cached.limit !== limit) {
      const index = text.slice(from, limit).lastIndexOf("@");
      cached = { limit, at: index < 0 ? -1 : from + index };
    }
    return cached.at < from ? -1 : cached.at;
  };
}

/**
 * Finds the start of the parameter that contains the `@`, or -1 if it starts before `from`. Neither argument may
 * decrease between calls.
 */
function paramStartFinder(text: string): (from: number, at: number) => number {
  let cached = { at: -1, param: -1 };
  return (from, at) => {
    if (cached.at !== at) {
      const begin = from + Math.max(0, text.slice(from, at).lastIndexOf("&"));
      const last = [...text.slice(begin, at).matchAll(/[?&][\w.-]+=/g)].at(-1);
      cached = { at, param: last ? begin + last.index : -1 };
    }
    return cached.param < from ? -1 : cached.param;
  };
}
