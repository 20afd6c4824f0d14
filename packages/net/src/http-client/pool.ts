import { createHash } from "node:crypto";
import type { OpenContext, Shared } from "@mqb/core/plugin";
import type { Dispatcher } from "undici";
import type { TlsConfig } from "../config.ts";
import { readTls } from "../material.ts";

const CONNECT_MS = 10_000;

export interface PoolOptions {
  /** `http://host:port` or `https://host:port`. */
  readonly origin: string;
  /** Config path for error messages, e.g. `output.http`. */
  readonly path: string;
  /** Applies to `https:` origins. */
  readonly tls?: TlsConfig | null | undefined;
  /** TCP keep-alive delay; 0 disables it. */
  readonly keepAliveMs: number;
  /** How long an idle connection stays open. */
  readonly idleTimeoutMs: number;
  /** Capped at 10,000. */
  readonly connectTimeoutMs: number;
  /** Shares the pool with other callers that use the same settings. */
  readonly shared: boolean;
}

/**
 * Opens an undici connection pool, which connects on the first request. Requests have no timeout unless the caller sets one.
 *
 * @throws A `config` error if the TLS files are invalid.
 */
export async function openPool(
  options: PoolOptions,
  context: Pick<OpenContext, "baseDir" | "share">,
): Promise<Shared<Dispatcher>> {
  const { origin, tls, keepAliveMs: keepAlive, idleTimeoutMs: idle, connectTimeoutMs: timeout } = options;
  const secure = new URL(origin).protocol === "https:";
  const create = async (): Promise<Dispatcher> => {
    const { Pool } = await import("undici");
    const location = { baseDir: context.baseDir, path: `${options.path}.tls`, role: "client" } as const;
    const material = secure ? await readTls({ ...tls, required: true }, location) : undefined;
    return new Pool(origin, {
      connections: null,
      pipelining: 1,
      headersTimeout: 0,
      bodyTimeout: 0,
      keepAliveTimeout: idle,
      keepAliveMaxTimeout: idle,
      connect: {
        ...material,
        timeout: Math.min(CONNECT_MS, timeout),
        keepAlive: keepAlive > 0,
        keepAliveInitialDelay: keepAlive,
      },
    });
  };
  const dispose = (pool: Dispatcher): Promise<void> => pool.destroy();
  if (options.shared) {
    const settings = JSON.stringify([origin, secure ? tls : undefined, keepAlive, idle, timeout]);
    const key = createHash("sha256").update(settings).digest("hex").slice(0, 16);
    return context.share(`http client ${origin} ${key}`, create, dispose);
  }
  const value = await create();
  let released: Promise<void> | undefined;
  return { value, release: () => (released ??= dispose(value)) };
}
