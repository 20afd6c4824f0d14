import { once } from "node:events";
import { createServer, isIPv6 } from "node:net";
import { errors } from "@mqb/sdk";
import { type Address, maskLogin } from "../address.ts";

/** Parses `host:port`, `[::1]:port` or `:port` (all interfaces), with an optional scheme. Throws a `config` error. */
export function parseListenAddress(url: string): Address {
  const invalid = (reason: string): Error =>
    errors.INVALID_URL(
      { target: `the listen address "${maskLogin(url)}"`, reason },
      { hint: "write host:port, e.g. 127.0.0.1:8080, or 0.0.0.0:8080 for every interface" },
    );
  const match = /^(?:[a-z][a-z0-9+.-]*:\/\/)?(\[[^\]]*\]|[^:/?#\s@]*):(\d{1,5})\/?$/i.exec(url.trim());
  if (!match) throw invalid("it is not host:port");
  const port = Number(match[2]);
  if (port > 65_535) throw invalid("a port is at most 65535");
  const host = match[1]!.replace(/^\[|\]$/g, "");
  if (match[1]!.startsWith("[") && !isIPv6(host)) throw invalid(`${host} is not an IPv6 address`);
  return { host: host === "" || host === "*" ? "0.0.0.0" : host, port };
}

/** Returns why a server cannot listen on `address`, or `undefined` if it can. An empty host means all interfaces. */
export async function listenError({ host, port }: Address): Promise<Error | undefined> {
  const server = createServer();
  try {
    await once(server.listen({ port, exclusive: true, ...(host === "" ? {} : { host }) }), "listening");
    await once(server.close(), "close");
    return undefined;
  } catch (error) {
    return error as Error;
  }
}
