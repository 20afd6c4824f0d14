import { createHash } from "node:crypto";
import { type OpenContext, once, type Shared } from "@mqb/sdk";
import type { Dispatcher } from "undici";
import type { TlsConfig } from "../config.ts";
import { readTls } from "../material.ts";
import { forwardThrough, resolveProxy, tunnelThrough } from "./proxy.ts";

export interface PoolOptions {
  /** `http://host:port` or `https://host:port`. */
  readonly origin: string;
  /** Config path for error messages, e.g. `output.http`. */
  readonly path: string;
  /** Applies to `https:` origins. */
  readonly tls?: TlsConfig | null | undefined;
  /** A proxy URL or `none`. Default: `HTTP_PROXY`, `HTTPS_PROXY` or `ALL_PROXY`, unless `NO_PROXY` matches. */
  readonly proxy?: string | null | undefined;
  /** TCP keep-alive delay; 0 disables it. Default: 60,000. */
  readonly keepAliveMs?: number;
  /** How long an idle connection stays open. Default: 4,000. */
  readonly idleTimeoutMs?: number;
  /** Default: 10,000. */
  readonly connectTimeoutMs?: number | undefined;
}

/**
 * Creates an undici connection pool, which connects on the first request. Requests have no timeout unless the caller sets one.
 * @throws A `config` error if the TLS files or the proxy URL are invalid.
 */
export async function createPool(options: PoolOptions, baseDir: string): Promise<Shared<Dispatcher>> {
  const { keepAliveMs = 60_000, idleTimeoutMs = 4000, connectTimeoutMs: timeout = 10_000 } = options;
  const origin = new URL(options.origin);
  const proxy = resolveProxy(origin, options.proxy, process.env);
  const { Pool, buildConnector } = await import("undici");
  const location = { baseDir, path: `${options.path}.tls`, role: "client" } as const;
  const tls = await readTls({ ...options.tls, required: origin.protocol === "https:" }, location);
  const tcp = { timeout, keepAlive: keepAliveMs > 0, keepAliveInitialDelay: keepAliveMs };
  const pools: Dispatcher[] = [];
  const pool = (url: URL, connect: ReturnType<typeof buildConnector>): Dispatcher => {
    const idle = { keepAliveTimeout: idleTimeoutMs, keepAliveMaxTimeout: idleTimeoutMs };
    pools.push(new Pool(url.origin, { headersTimeout: 0, bodyTimeout: 0, ...idle, connect }));
    return pools.at(-1)!;
  };
  const release = once(async () => void (await Promise.all(pools.map((each) => each.destroy()))));
  const direct = buildConnector({ ...tls, ...tcp });
  if (!proxy) return { value: pool(origin, direct), release };
  const proxyTls = await readTls({ required: proxy.protocol === "https:" }, location);
  const proxyPool = pool(proxy, buildConnector({ ...proxyTls, ...tcp }));
  if (!tls) return { value: proxyPool.compose(forwardThrough(proxy, origin)), release };
  const tunnel = tunnelThrough({ url: proxy, pool: proxyPool, timeoutMs: timeout }, origin, direct);
  return { value: pool(origin, tunnel), release };
}

/** Like `createPool`, but shares the pool with other endpoints that use the same settings. */
export async function sharePool(
  options: PoolOptions,
  context: Pick<OpenContext, "baseDir" | "share">,
): Promise<Shared<Dispatcher>> {
  const { tls, proxy, keepAliveMs, idleTimeoutMs, connectTimeoutMs } = options;
  const settings = JSON.stringify([tls, proxy, keepAliveMs, idleTimeoutMs, connectTimeoutMs]);
  const key = `http client ${options.origin} ${createHash("sha256").update(settings).digest("hex").slice(0, 16)}`;
  const create = () => createPool(options, context.baseDir);
  const shared = await context.share(key, create, (pool) => pool.release());
  return { value: shared.value.value, release: () => shared.release() };
}
