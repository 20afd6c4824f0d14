import { type FindService, isSecretName, percentDecode, type Side } from "@mqb/core/plugin";

/** What an endpoint reads or writes, in one spelling. See `EndpointCommands.identity`. */
export interface EndpointIdentity {
  /** The hosts, from {@link addressOf}. Omit it for local files. */
  readonly server?: string | undefined;
  /** The table, topic or absolute path, and the selection. Members that are `null` or `undefined` are ignored. */
  readonly [part: string]: unknown;
}

export interface IdentityContext {
  /** Finds a service of another plugin, such as the driver for a URL. */
  readonly service: FindService;
  readonly side: Side;
  /** The folder against which relative paths are resolved. */
  readonly baseDir: string;
}

const URL_PARTS = /^(?:[a-z][\w+.-]*:\/\/)?(?:[^/?]*@)?([^/?#]*)([^?#]*)/i;
const LOOPBACK = ["127.0.0.1", "[::1]"];

/**
 * Normalizes a URL or a list of hosts. The scheme, the credentials and the parameters are omitted.
 * @param defaultPorts The ports that the URL need not name, usually one with and one without TLS.
 * @example
 * addressOf("postgresql://app:secret@127.0.0.1:5432/shop?sslmode=require", 5432); // { server: "localhost", path: "shop" }
 */
export function addressOf(url: string, ...defaultPorts: number[]): { readonly server: string; readonly path: string } {
  // In a list, each entry is either a whole URL or only a host.
  const entries = url.split(/,\s*(?=[a-z][\w+.-]*:\/\/)/i).map((entry) => {
    const [, hosts = "", path = ""] = URL_PARTS.exec(entry) ?? [];
    return { hosts: hosts.split(","), path };
  });

  const hosts = entries.flatMap((entry) => entry.hosts.map((host) => normalizeHost(host, defaultPorts)));
  const path = percentDecode(entries.at(-1)?.path ?? "").replace(/^\/+|\/+$/g, "");
  return { server: [...new Set(hosts)].sort().join(","), path };
}

function normalizeHost(written: string, defaultPorts: readonly number[]): string {
  const [, name = "", port] = /^(.*?)(?::(\d+))?$/.exec(written.trim().toLowerCase()) ?? [];
  const host = name === "" || LOOPBACK.includes(name) ? "localhost" : name;
  return port === undefined || defaultPorts.includes(Number(port)) ? host : `${host}:${port}`;
}

/** Like {@link addressOf} for an HTTP URL, whose parameters are part of the address unless they are secrets. */
export function httpAddressOf(url: string): EndpointIdentity {
  const params = [...new URLSearchParams(/\?([^#]*)/.exec(url)?.[1])].filter(([name]) => !isSecretName(name));
  return { ...addressOf(url, 80, 443), params: params.sort() };
}

const TOKEN = /'(?:[^'\\]|\\.|'')*'|"(?:[^"\\]|\\.)*"|`[^`]*`|[\p{L}\p{N}_$]+|[<>=!]=|<>|&&|\|\||\S/gsu;
const KEYWORD = /^(?:select|from|where|and|or|not|in|is|null|like|between|as|join|on|order|group|by)$/i;
const OPERATORS = new Map([
  ["&&", "and"],
  ["==", "="],
  ["<>", "!="],
]);

/** Splits a condition or a query into tokens that do not depend on its spaces or on the case of its keywords. */
export function selectionTokens(text: string | null | undefined): string[] | undefined {
  return text
    ?.match(TOKEN)
    ?.map((token) => OPERATORS.get(token) ?? (KEYWORD.test(token) ? token.toLowerCase() : token));
}
