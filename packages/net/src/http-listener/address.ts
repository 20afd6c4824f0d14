import { isIPv6 } from "node:net";
import type { Address } from "../address.ts";
import { maskLogin } from "../mask-login.ts";
import { errors } from "./errors.ts";

/** Parses `host:port`, `[::1]:port` or `:port` (all interfaces), with an optional scheme. Throws a `config` error. */
export function parseListenAddress(url: string): Address {
  const match = /^(?:[a-z][a-z0-9+.-]*:\/\/)?(\[[^\]]*\]|[^:/?#\s@]*):(\d{1,5})\/?$/i.exec(url.trim());
  if (!match) throw errors.INVALID_ADDRESS({ url: maskLogin(url), reason: "it is not host:port" });
  const port = Number(match[2]);
  if (port > 65_535) throw errors.INVALID_ADDRESS({ url, reason: "a port is at most 65535" });
  const host = match[1]!.replace(/^\[|\]$/g, "");
  if (match[1]!.startsWith("[") && !isIPv6(host))
    throw errors.INVALID_ADDRESS({ url, reason: `${host} is not an IPv6 address` });
  return { host: host === "" || host === "*" ? "0.0.0.0" : host, port };
}
