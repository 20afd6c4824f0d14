import { lastAtSignFinder, nextMatchFinder, paramStartFinder } from "./finders.ts";

/** The `user:password@` or `token@` part of a URL within a string. */
export interface UserInfo {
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
/** Schemes in which user info without a password is a user name. In others, such as `nats:`, it may be a token. */
const USER_ONLY_SCHEMES =
  /^(?:postgres(?:ql)?(?:-cdc)?|pgcdc|mysql|mariadb|mongodb(?:\+srv)?|rediss?|valkeys?|redis_streams|amqps?|rabbitmqs?|clickhouses?|sftp|ssh|abfss?)$/i;

/**
 * Finds the user info of all URLs in a string, in linear time. A password may contain unencoded delimiters, so it
 * extends to the last `@` before the URL ends or a nested URL starts.
 */
export function userInfos(text: string): UserInfo[] {
  const found: UserInfo[] = [];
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
  const nextAt = nextMatchFinder(text, /@/);
  const last = lastAtSignFinder(text);
  const param = paramStartFinder(text);
  /** In `host:8080/path?mail=a@b`, the `@` belongs to a parameter and the colon introduces a port. */
  const isHost = (colon: number): boolean => {
    const port = /^\d{1,5}[/?]/.exec(text.slice(colon + 1, colon + 7));
    return port !== null && param(colon, nextAt(colon)) > colon + port[0].length;
  };
  return (scheme, start) => {
    const limit = Math.min(endOfUrl(start), beginOfNested(start));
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
