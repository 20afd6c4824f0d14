import { isIP } from "node:net";
import { checkServerIdentity, type PeerCertificate } from "node:tls";
import { errors, percentDecode } from "@mqb/sdk";

interface Credentials {
  readonly user?: string;
  readonly password?: string;
  readonly token?: string;
}

/** A parsed `url`. */
export interface Servers extends Credentials {
  /** `host:port` of each server. */
  readonly list: readonly string[];
  readonly tls: boolean;
}

/**
 * Parses a comma-separated list of servers. The client library does not support credentials in URLs.
 * @throws `INVALID_URL`
 */
export function parseServers(url: string): Servers {
  let tls = false;
  let credentials: Credentials = {};
  const list: string[] = [];
  for (const server of splitList(url).map((part) => part.trim())) {
    if (server === "") continue;
    const [, scheme = "nats", rest = ""] = /^(?:([a-z][a-z0-9+.-]*):\/\/)?(.*)$/is.exec(server)!;
    if (/^wss?$/i.test(scheme))
      throw invalid(
        `NATS over WebSocket (${scheme}://) is not supported`,
        "use the server's client port, as in nats://host:4222 or tls://host:4222, or a leaf node that connects over WebSocket",
      );
    if (!/^(nats|tls)$/i.test(scheme)) throw invalid(`the scheme ${scheme}:// is not supported`);
    tls ||= scheme.toLowerCase() === "tls";
    const at = rest.lastIndexOf("@");
    if (at >= 0) credentials = parseCredentials(rest.slice(0, at));
    list.push(parseHost(rest.slice(at + 1)));
  }
  if (list.length === 0) throw invalid("it names no server");
  return { list, tls, ...credentials };
}

/** Splits at commas, except those in a password. */
function splitList(url: string): string[] {
  return url.split(/,(?=\s*[a-z][a-z0-9+.-]*:\/\/)/i).flatMap((part) => {
    const at = part.lastIndexOf("@");
    if (at < 0 || part.indexOf("@") !== at) return part.split(",");
    const [first = "", ...more] = part.slice(at).split(",");
    return [part.slice(0, at) + first, ...more];
  });
}

function parseCredentials(text: string): Credentials {
  const colon = text.indexOf(":");
  if (colon < 0) return { token: percentDecode(text) };
  return { user: percentDecode(text.slice(0, colon)), password: percentDecode(text.slice(colon + 1)) };
}

function parseHost(text: string): string {
  const [, host = "", port = "4222", rest = ""] = /^(\[[0-9a-f:.%]+\]|[^:/?#\s]*)(?::(\d+))?(.*)$/is.exec(text) ?? [];
  if (rest !== "" && rest !== "/") throw invalid(`only a port may follow the host ${host}; use the subject field`);
  if (host === "") throw invalid("a server has no host");
  if (Number(port) < 1 || Number(port) > 65_535) throw invalid(`the port ${port} is out of range`);
  return `${host}:${port}`;
}

function invalid(
  reason: string,
  hint = "use nats://host:4222 or tls://host:4222, and separate the servers of a cluster with commas",
): Error {
  return errors.INVALID_URL({ target: "the nats endpoint", reason }, { hint });
}

/**
 * Creates the TLS host name check. For an IP address the client library passes no server name and Node assumes
 * `localhost`, so in that case the certificate must match one of the configured addresses.
 */
export function identityCheck(list: readonly string[]): typeof checkServerIdentity {
  const hosts = list.map(hostOf);
  const addresses = hosts.filter((host) => isIP(host) !== 0);
  return (name: string, certificate: PeerCertificate) => {
    const isUnnamed = name === "localhost" && addresses.length > 0;
    const candidates = isUnnamed ? [...addresses, ...hosts.filter((host) => host === name)] : [name];
    return checkAnyHost(candidates, certificate);
  };
}

/**
 * Creates the TLS host name check for an announced node, whose certificate must name a configured host. A server announces
 * its nodes before the handshake, so an attacker could add one with a valid public certificate. The node's own name therefore
 * counts only with a private authority.
 */
export function announcedIdentityCheck(
  list: readonly string[],
  node: string,
  hasPrivateAuthority: boolean,
): typeof checkServerIdentity {
  const hosts = (hasPrivateAuthority ? [...list, node] : list).map(hostOf);
  return (_name, certificate) => checkAnyHost(hosts, certificate);
}

function checkAnyHost(hosts: readonly string[], certificate: PeerCertificate): Error | undefined {
  const mismatches = hosts.map((host) => checkServerIdentity(host, certificate));
  return mismatches.includes(undefined) ? undefined : mismatches[0];
}

function hostOf(server: string): string {
  return server.slice(0, server.lastIndexOf(":")).replace(/^\[|\]$/g, "");
}
