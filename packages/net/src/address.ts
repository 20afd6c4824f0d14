import { BlockList, isIPv4, isIPv6 } from "node:net";

/** A TCP address. */
export interface Address {
  /** A host name or IP address. An IPv6 address has no brackets. */
  readonly host: string;
  /** For a listener, 0 selects any free port. */
  readonly port: number;
}

/** Parses `host:port`, `[::1]:port`, `:port` or `port`. The default host is 127.0.0.1. Undefined if invalid. */
export function parseAddress(text: string): Address | undefined {
  const [, bracketed, plain, digits] = /^(?:(?:\[([0-9a-f:.]+)\]|([^[\]:/\s]*)):)?(\d{1,5})$/i.exec(text.trim()) ?? [];
  const port = Number(digits);
  if (digits === undefined || port > 65_535) return undefined;
  return { host: bracketed ?? (plain || "127.0.0.1"), port };
}

/** Formats `host:port`, with brackets around an IPv6 host. */
export function formatAddress({ host, port }: Address): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Whether `host` is `localhost` or a loopback IP address (IPv6 with or without brackets). Does not resolve names. */
export function isLoopback(host: string): boolean {
  if (isIPv4(host)) return host.startsWith("127.");
  const address = host.replace(/^\[(.*)\]$/, "$1");
  if (!isIPv6(address)) return host.toLowerCase() === "localhost";
  const loopback = new BlockList();
  loopback.addAddress("::1", "ipv6");
  loopback.addSubnet("::ffff:127.0.0.0", 104, "ipv6");
  return loopback.check(address, "ipv6");
}

/** Redacts everything between the scheme and the last `@`. Also works on malformed URLs. */
export function maskLogin(url: string): string {
  return url.replace(/^((?:[a-z][a-z0-9+.-]*:)?\/\/)?.*@/is, "$1***@");
}

/** Replaces the user and the password of a URL with those that are strings. The URL may list several hosts. */
export function withLogin(url: string, username: unknown, password: unknown): string {
  if (typeof username !== "string" && typeof password !== "string") return url;
  return url.replace(/\/\/(?:([^:/?]*)(?::([^/?]*))?@)?/, (_, oldUser = "", oldPassword?: string) => {
    const user = typeof username === "string" ? encodeURIComponent(username) : oldUser;
    const secret = typeof password === "string" ? encodeURIComponent(password) : oldPassword;
    return `//${user}${secret === undefined ? "" : `:${secret}`}@`;
  });
}
