import { lastAtSignFinder, nextMatchFinder, paramStartFinder } from "./finders.ts";

export interface Range {
  readonly from: number;
  readonly to: number;
}

/** The password ranges in a string that is a single URI. Each extends from the colon to the last possible `@`. */
export function userPasswords(text: string): Range[] {
  const found: Range[] = [];
  const nested = nextMatchFinder(text, /[?&][\w.-]+=[a-z][a-z0-9+._-]{0,31}:/i);
  const nextPipe = nextMatchFinder(text, /\|/);
  const nextAt = nextMatchFinder(text, /@/);
  const last = lastAtSignFinder(text);
  const param = paramStartFinder(text);
  for (const { 0: start, 1: user = "", 2: colon, index } of text.matchAll(/[a-z0-9+._-]:\/\/([^:@/?#|]*)(:?)/gi)) {
    const from = index + start.length;
    // Skip matches inside the previous password.
    if (from <= (found.at(-1)?.to ?? -1)) continue;
    const end = nested(from);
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
