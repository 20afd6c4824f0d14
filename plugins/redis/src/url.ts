import { type Address, formatAddress } from "@mqb/net";
import { type EndpointUri, errors, percentDecode } from "@mqb/sdk";

/** A parsed Redis URL. */
export interface RedisUrl {
  /** One server, some nodes of a cluster, or the Sentinels. */
  readonly servers: readonly (Address | { readonly path: string })[];
  readonly sentinel: SentinelUrl | undefined;
  readonly db: number;
  readonly secure: boolean;
  readonly username: string | undefined;
  readonly password: string | undefined;
  readonly params: URLSearchParams;
  /** The servers, sorted and separated by commas. */
  readonly hosts: string;
  /** The servers, the primary's name and the database, without credentials. */
  readonly label: string;
}

/** The name under which Sentinel monitors the primary, and the login for the Sentinels themselves. */
export interface SentinelUrl {
  readonly name: string;
  readonly username: string;
  readonly password: string;
}

const SCHEME = /^(?:(?:redis|valkey)(s|\+unix)?|(unix)|redis(s)?\+(sentinel)):$/;
/** The scheme with the login, the list of hosts, and the rest. */
const HOST_LIST = /^([^/]*\/\/(?:[^/?#]*@)?)([^/?#]*)(.*)$/s;
const SENTINEL_PARAMETERS = ["sentinel_username", "sentinel_password"];
/** Those of mq-bridge's client come first. `protocol` selects a wire encoding, which has no visible effect. */
export const URL_PARAMETERS = ["db", "user", "pass", "protocol", ...SENTINEL_PARAMETERS];

/**
 * @param extraParams Query parameters that the caller interprets.
 * @throws `INVALID_URL`, which never quotes the URL.
 */
export function parseUrl(text: string, extraParams: readonly string[] = []): RedisUrl {
  const invalid = (reason: string) => invalidUrl(text, reason);
  const urls = splitHosts(text);
  const url = urls[0]!;

  const scheme = SCHEME.exec(url.protocol);
  if (!scheme)
    throw invalid(
      "the scheme must be redis, rediss, redis+unix, the same with valkey, redis+sentinel or rediss+sentinel",
    );
  const isUnix = scheme[1] === "+unix" || scheme[2] !== undefined;
  const isSentinel = scheme[4] !== undefined;
  if (urls.some(({ hostname }) => isUnix !== (hostname === "")))
    throw invalid(isUnix ? "it has a host" : "it has no host");
  if (url.hash) throw invalid("it has a fragment");

  const params = url.searchParams;
  const { name, db } = parsePath(isUnix ? "" : url.pathname.slice(1), params, isSentinel, invalid);
  checkParameters(params, isSentinel, extraParams, invalid);

  const addresses = urls.map(({ hostname, port }) => ({
    host: hostname.replace(/^\[|\]$/g, ""),
    port: Number(port || (isSentinel ? 26379 : 6379)),
  }));
  const hosts = isUnix ? url.pathname : addresses.map(formatAddress).sort().join(",");
  const sentinelLogin = {
    username: params.get("sentinel_username") ?? "",
    password: params.get("sentinel_password") ?? "",
  };
  return {
    servers: isUnix ? [{ path: percentDecode(url.pathname) }] : addresses,
    sentinel: name === undefined ? undefined : { name, ...sentinelLogin },
    db,
    secure: (scheme[1] ?? scheme[3]) === "s",
    username: percentDecode(url.username) || params.get("user") || undefined,
    password: percentDecode(url.password) || params.get("pass") || undefined,
    params,
    hosts,
    label: `${hosts}${name === undefined ? "" : `/${name}`}${db === 0 ? "" : `/${db}`}`,
  };
}

type Invalid = (reason: string) => Error;

function invalidUrl(text: string, reason: string): Error {
  const form = isSentinelUrl(text)
    ? "redis+sentinel://[user:password@]host[:port][,host…]/NAME[/db]"
    : "redis://[user:password@]host[:port][/db]";
  const hint = `use ${form}, and percent-encode special characters in the password`;
  return errors.INVALID_URL({ target: "Redis", reason }, { hint });
}

export function isSentinelUrl(text: string): boolean {
  return /^\w+\+sentinel:/i.test(text);
}

/** `URL` accepts only one host, so each is parsed with the rest of the text. */
function splitHosts(text: string): URL[] {
  const [, head = text, hosts = "", tail = ""] = HOST_LIST.exec(text) ?? [];
  const texts = hosts.split(",").map((host) => head + host.trim() + tail);
  if (!texts.every((single) => URL.canParse(single))) throw invalidUrl(text, "it is malformed");
  return texts.map((single) => new URL(single));
}

/** Parses `[db]`, or `NAME[/db]` for Sentinel. */
function parsePath(path: string, params: URLSearchParams, isSentinel: boolean, invalid: Invalid) {
  // An `@` in the path belongs to a password that is not percent-encoded.
  if (isSentinel && path.includes("@")) throw invalid("it is malformed");
  const segments = path.split("/");
  const name = isSentinel ? percentDecode(segments.shift()!) : undefined;
  if (name === "") throw invalid("the path must name the primary, as in Sentinel's setting `sentinel monitor NAME`");

  const db = segments.join("/") || (params.get("db") ?? "0");
  if (/^\d{1,9}$/.test(db)) return { name, db: Number(db) };
  throw invalid(`the path must ${isSentinel ? "end with" : "be"} a database number; name the stream with \`stream\``);
}

function checkParameters(
  params: URLSearchParams,
  isSentinel: boolean,
  extra: readonly string[],
  invalid: Invalid,
): void {
  const known = [...URL_PARAMETERS.filter((name) => isSentinel || !SENTINEL_PARAMETERS.includes(name)), ...extra];
  const unknown = [...params.keys()].find((name) => !known.includes(name));
  if (unknown === undefined) return;
  if (SENTINEL_PARAMETERS.includes(unknown)) throw invalid(`${unknown} needs the scheme redis+sentinel`);
  const quoted = /^[\w.-]+$/.test(unknown) ? ` "${unknown}"` : "";
  throw invalid(`unknown parameter${quoted}; the URL accepts ${known.join(", ")}`);
}

/** Converts an endpoint URI. A path after the optional database number is the stream, as in `redis://host/2/orders`. */
export function configOfUri({ scheme, body }: EndpointUri): Record<string, string> {
  if (/^\/*$/.test(body)) return {};
  const prefix = scheme === "redis_streams" ? "redis:" : `${scheme}:`;
  // An `@` in the path belongs to a password that is not percent-encoded.
  const pattern = scheme.endsWith("+sentinel")
    ? /^(\/\/[^/]+\/[^/@]+(?:\/\d+)?)\/(?!\d*\/?$)([^@]+)$/
    : /^(\/\/[^/]+(?:\/\d+)?)\/(?!\d*\/?$)([^@]+)$/;
  const [, server, stream] = pattern.exec(body) ?? [];
  if (stream === undefined || scheme.endsWith("+unix")) return { url: prefix + body };
  return { url: prefix + server, stream: percentDecode(stream) };
}
