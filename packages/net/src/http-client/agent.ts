import type { Agent as HttpAgent } from "node:http";
import { checkServerIdentity, type PeerCertificate } from "node:tls";
import type { TlsConfig } from "../config.ts";
import { readOriginTls, readTls } from "../material.ts";
import { resolveProxy } from "./proxy.ts";

/** The server that an agent connects to, and the endpoint's options for it. */
export interface AgentOptions {
  /** `http://host:port` or `https://host:port`. */
  readonly origin: string;
  /** The endpoint's config path for errors, such as `output.acme`. */
  readonly path: string;
  /** Applies to an `https:` origin, whatever its `required` says. */
  readonly tls?: TlsConfig | null | undefined;
  /** A proxy URL or `none`. Default: `HTTP_PROXY`, `HTTPS_PROXY` or `ALL_PROXY`, unless `NO_PROXY` matches. */
  readonly proxy?: string | null | undefined;
  /** The maximum number of connections. Default: unlimited. */
  readonly maxSockets?: number | undefined;
}

/**
 * Creates a keep-alive `node:http` agent that applies an endpoint's `tls` and `proxy` options, for a client library that accepts
 * one. Call its `destroy` when the client closes.
 *
 * @example
 * const { tls, proxy } = config;
 * const agent = await createAgent({ origin: config.url, path: context.path, tls, proxy }, context.baseDir);
 *
 * @param baseDir The directory that relative paths in `tls` are resolved against.
 * @throws A `config` error if the TLS files or the proxy URL are invalid, or `tls` turns TLS on for an `http:` origin.
 */
export async function createAgent(options: AgentOptions, baseDir: string): Promise<HttpAgent> {
  const origin = new URL(options.origin);
  const proxy = resolveProxy(origin, options.proxy, process.env);
  const location = { baseDir, path: `${options.path}.tls`, role: "client" } as const;
  const tls = await readOriginTls(options.tls, origin, location);
  const pool = { keepAlive: true, maxSockets: options.maxSockets ?? Infinity };
  // An `import` of `node:http` also loads Node's `fetch`, which would slow the start of every plugin that uses this package.
  const { Agent } = tls ? process.getBuiltinModule("node:https") : process.getBuiltinModule("node:http");
  if (!proxy) return new Agent({ ...tls, ...pool });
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
