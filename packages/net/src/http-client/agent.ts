import { type AgentOptions, Agent as HttpAgent } from "node:http";
import { Agent as HttpsAgent } from "node:https";
import { checkServerIdentity, type PeerCertificate } from "node:tls";
import { readTls } from "../material.ts";
import type { PoolOptions } from "./pool.ts";
import { resolveProxy } from "./proxy.ts";

/**
 * Creates a `node:http` agent for a vendor client, with the TLS and proxy behavior of `HttpClient`.
 * @throws A `config` error if the TLS files or the proxy URL are invalid.
 */
export async function createAgent(
  options: Pick<PoolOptions, "origin" | "path" | "tls" | "proxy"> & Pick<AgentOptions, "maxSockets">,
  baseDir: string,
): Promise<HttpAgent> {
  const origin = new URL(options.origin);
  const proxy = resolveProxy(origin, options.proxy, process.env);
  const location = { baseDir, path: `${options.path}.tls`, role: "client" } as const;
  const tls = await readTls({ ...options.tls, required: origin.protocol === "https:" }, location);
  const pool = { keepAlive: true, maxSockets: options.maxSockets ?? Infinity };
  if (!proxy) return tls ? new HttpsAgent({ ...tls, ...pool }) : new HttpAgent(pool);
  const toProxy = { ...(await readTls({ required: proxy.protocol === "https:" }, location)), ...pool };
  if (!tls) return new (await import("http-proxy-agent")).HttpProxyAgent(proxy, toProxy);

  const agent = new (await import("https-proxy-agent")).HttpsProxyAgent(proxy, toProxy);
  const connect = agent.connect.bind(agent);
  const host = origin.hostname.replace(/^\[|\]$/g, "");
  // The library would verify the certificate of an IP address against the proxy's name.
  const toOrigin = {
    checkServerIdentity: (_: string, cert: PeerCertificate) => checkServerIdentity(host, cert),
    ...tls,
  };
  agent.connect = (request, connectOptions) =>
    connect(request, { ...connectOptions, ...toOrigin } as typeof connectOptions);
  return agent;
}
