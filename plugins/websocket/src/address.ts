import { type Address, formatAddress } from "@mqb/net";
import { maskLogin } from "@mqb/net/unstable";
import { displayUrl, errors } from "@mqb/sdk";

/** Matches a `ws://` or `wss://` URL that names a remote server: it has a host name, credentials, a query or no port. */
export const REMOTE_URL = /^wss?:\/\/(?!(?:localhost|[\d.]*|\*|\[[^\]]*\]):\d+(?:\/[^?#]*)?$)/i;

interface Location {
  readonly url: string;
  readonly path?: string | null | undefined;
  readonly connect?: boolean | null | undefined;
}

/** Whether an input connects to a server instead of listening. */
export function isClientSource({ url, connect }: Location): boolean {
  return connect ?? REMOTE_URL.test(url);
}

/** The parsed `url` of a listening input. An empty host means all interfaces. */
export interface ListenAddress extends Address {
  readonly scheme: string | undefined;
  readonly path: string | undefined;
}

const LISTEN_URL = /^(?:(wss?):\/\/)?(\[[0-9a-f:.%]*\]|[^:/?#@[\]]*):(\d{1,5})(\/[^?#]*)?$/i;
const ANY_HOST = new Set(["", "*", "[]"]);

/** @throws `INVALID_URL` */
export function listenAddress(url: string): ListenAddress {
  const [, scheme, host, digits, path] = LISTEN_URL.exec(url) ?? [];
  const port = Number(digits);
  if (host === undefined || port > 65_535) {
    throw errors.INVALID_URL(
      { target: `the websocket listener "${redactUrl(url)}"`, reason: listenProblem(url) },
      { hint: "use host:port, such as 0.0.0.0:9000, or ws://host/path to connect to a server" },
    );
  }
  return {
    host: ANY_HOST.has(host) ? "" : host.replace(/^\[(.*)\]$/, "$1"),
    port,
    scheme: scheme?.toLowerCase(),
    path: path === "/" ? undefined : path,
  };
}

function listenProblem(url: string): string {
  if (url.includes("@")) return "it contains credentials; use basic_auth";
  if (/[?#]/.test(url)) return "it contains a query or fragment";
  if (/^https?:/i.test(url)) return "it is an HTTP URL";
  return /:\d+(\/|$)/.test(url) ? "the host or port is invalid" : "it has no port";
}

/** The path that a listening input serves, with a leading slash; `undefined` for all paths. */
export function listenPath({ url, path }: Location): string | undefined {
  const value = path || listenAddress(url).path;
  return value === undefined || value.startsWith("/") ? value : `/${value}`;
}

export function listenTarget(location: Location): string {
  const { host, port } = listenAddress(location.url);
  return `${formatAddress({ host: host || "*", port })}${listenPath(location) ?? ""}`;
}

/** The parsed `url` of a client. */
export interface ServerUrl {
  readonly secure: boolean;
  /** The URL without credentials and query. */
  readonly text: string;
  /** Host and port, for TLS errors. */
  readonly host: string;
}

/** @throws `INVALID_URL` */
export function serverUrl(url: string): ServerUrl {
  const invalid = (reason: string): Error =>
    errors.INVALID_URL(
      { target: `the websocket server "${redactUrl(url)}"`, reason },
      { hint: "use ws://host:port/path, or wss:// for TLS" },
    );
  if (!/^wss?:\/\//i.test(url)) throw invalid("it does not begin with ws:// or wss://");
  if (!URL.canParse(url)) throw invalid("it is malformed");
  const { protocol, host, port, hostname, pathname, hash } = new URL(url);
  if (hash !== "") throw invalid("it contains a fragment");
  const secure = protocol === "wss:";
  return {
    secure,
    text: displayUrl({ protocol, host, pathname }),
    host: port === "" ? `${hostname}:${secure ? 443 : 80}` : host,
  };
}

/** Prepares an untrusted URL for a message: removes credentials, query, fragment and control characters. */
export function redactUrl(url: string): string {
  return maskLogin(url.replace(/[\u0000-\u001f\u007f]/g, "?"))
    .replace(/([?#]).*$/s, "$1…")
    .slice(0, 200);
}
