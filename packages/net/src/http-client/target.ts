import { displayUrl, errors } from "@mqb/sdk";
import { maskLogin } from "../address.ts";

/** The URL of a client. A message cannot change its scheme, host or port. */
export interface Target {
  readonly origin: string;
  readonly secure: boolean;
  /** Path and query. */
  readonly path: string;
  /** The user and password in the URL. */
  readonly login: readonly [string, string] | undefined;
  /** The URL without credentials, query and tokens in its path, for errors and status. */
  readonly display: string;
}

/** @throws A `config` error if the URL is invalid. */
export function parseTarget(url: string): Target {
  let parsed: URL;
  try {
    parsed = new URL(url);
  } catch {
    // The cause is omitted because it contains the credentials.
    throw invalidUrl(maskLogin(url).replace(/\?.*$/s, ""), "it cannot be parsed");
  }
  const { protocol, username, password, host, pathname, search, hash, origin } = parsed;
  const hasCredentials = username !== "" || password !== "" || hash.includes("@");
  const display =
    host === "" ? maskLogin(url) : displayUrl({ protocol, host: hasCredentials ? `***@${host}` : host, pathname });
  if (protocol !== "http:" && protocol !== "https:") {
    throw invalidUrl(display, `the scheme is ${protocol}//, not http:// or https://`);
  }
  if (hash !== "") throw invalidUrl(display, "it must not have a fragment");
  return {
    origin,
    secure: protocol === "https:",
    path: pathname + search,
    login: username === "" && password === "" ? undefined : [decoded(username, display), decoded(password, display)],
    display: displayUrl(parsed),
  };
}

function decoded(text: string, display: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw invalidUrl(display, "its user or password has a % without two hex digits; write %25 for it");
  }
}

export function invalidUrl(target: string, reason: string): Error {
  return errors.INVALID_URL({ target, reason }, { hint: "use http://host:port/path, or https:// for TLS" });
}
