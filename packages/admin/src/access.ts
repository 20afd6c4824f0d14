import { createHash, timingSafeEqual } from "node:crypto";
import type { HttpBindings } from "@hono/node-server";
import type { Logger } from "@mqb/core/plugin";
import { isLoopback } from "@mqb/net/unstable";
import { readBase64 } from "@mqb/sdk/tables";
import type { Context, MiddlewareHandler } from "hono";
import type { ContentfulStatusCode } from "hono/utils/http-status";
import { adminErrors } from "./errors.ts";

const LOGIN_LOG_INTERVAL_MS = 10_000;

export interface AccessEnv {
  Bindings: HttpBindings;
  Variables: {
    readOnly?: boolean;
    /** For the audit log: the operation's input and result, or the replica to which it was forwarded. */
    input?: unknown;
    result?: unknown;
    replica?: string;
  };
}

export interface AccessPolicy {
  /** Whether the server listens on a loopback address. */
  readonly loopback: boolean;
  readonly token: string | undefined;
  /** Allows only the operations that change nothing. */
  readonly readToken: string | undefined;
  /** Lower-case host names without ports that are accepted in addition to the loopback names. */
  readonly allowedHosts: readonly string[];
}

export function reject(
  c: Context,
  status: ContentfulStatusCode,
  { code, message, hint }: { code: string | null; message: string; hint?: string | undefined },
): Response {
  return c.json({ error: { code, message, hint } }, status);
}

/** Prevents DNS rebinding. On other addresses the token does that, and probes arrive with arbitrary host names. */
export function checkHost({ loopback, allowedHosts }: AccessPolicy): MiddlewareHandler {
  return async (c, next) => {
    const name = (c.req.header("host") ?? "").replace(/:\d+$/, "").toLowerCase();
    if (loopback && !isLoopback(name) && !allowedHosts.includes(name))
      return reject(c, 403, adminErrors.FOREIGN_HOST({}));
    return await next();
  };
}

/** Browsers omit Origin from GET requests for images and scripts, but they send Sec-Fetch-Site. */
export const checkOrigin: MiddlewareHandler = async (c, next) => {
  const { origin, host = "", "sec-fetch-site": site = "none" } = c.req.header();
  const sameOrigin = origin === undefined || origin === `http://${host}` || origin === `https://${host}`;
  if (!sameOrigin || (site !== "same-origin" && site !== "none")) return reject(c, 403, adminErrors.CROSS_ORIGIN({}));
  return await next();
};

/** Accepts a token as a bearer token, or as a Basic password so that browsers prompt for it. */
export function checkToken({ loopback, token, readToken }: AccessPolicy, log: Logger): MiddlewareHandler<AccessEnv> {
  const logFailure = failedLoginLog(log);
  return async (c, next) => {
    if (token === undefined && readToken === undefined)
      return loopback ? await next() : reject(c, 403, adminErrors.TOKEN_NOT_SET({}));
    const authorization = c.req.header("authorization");
    const presented = digest(presentedToken(authorization));
    const [isFull, isRead] = [token, readToken].map(
      (one) => one !== undefined && timingSafeEqual(presented, digest(one)),
    );
    c.set("readOnly", !isFull);
    if (isFull || isRead) return await next();
    // A browser's first request never has credentials.
    if (authorization !== undefined) logFailure(c.env.incoming.socket.remoteAddress ?? "an unknown address");
    c.header("www-authenticate", 'Basic realm="mqb", charset="UTF-8"');
    return reject(c, 401, adminErrors.UNAUTHORIZED({}));
  };
}

/** Logs a failure at once, and those of the next ten seconds as one line. Nothing that the client sent is logged. */
function failedLoginLog(log: Logger): (address: string) => void {
  let quiet: { count: number; address: string } | undefined;
  const write = (count: number, address: string): void => {
    const what = count === 1 ? "failed login" : `${count} failed logins, the last`;
    log.warn(`console: ${what} from ${address}`, { address, count });
    const period = (quiet = { count: 0, address });
    setTimeout(() => {
      quiet = undefined;
      if (period.count > 0) write(period.count, period.address);
    }, LOGIN_LOG_INTERVAL_MS).unref();
  };
  return (address) => {
    if (quiet) Object.assign(quiet, { count: quiet.count + 1, address });
    else write(1, address);
  };
}

function presentedToken(authorization = ""): string {
  const [, scheme = "", credentials = ""] = /^(bearer|basic) +(.+)$/i.exec(authorization) ?? [];
  if (scheme.toLowerCase() === "bearer") return credentials;
  const pair = readBase64(credentials)?.toString() ?? "";
  return pair.slice(pair.indexOf(":") + 1);
}

function digest(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
