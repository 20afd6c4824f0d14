import { createHash, timingSafeEqual } from "node:crypto";
import { isLoopback } from "@mqb/net";
import type { Context, MiddlewareHandler } from "hono";
import type { ContentfulStatusCode } from "hono/utils/http-status";
import { adminErrors } from "./errors.ts";

export interface AccessPolicy {
  /** Whether the server listens on a loopback address. */
  readonly loopback: boolean;
  readonly token: string | undefined;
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

/** Accepts the token as a bearer token, or as a Basic password so that browsers prompt for it. */
export function checkToken({ loopback, token }: AccessPolicy): MiddlewareHandler {
  return async (c, next) => {
    if (token === undefined) return loopback ? await next() : reject(c, 403, adminErrors.TOKEN_NOT_SET({}));
    if (timingSafeEqual(digest(presentedToken(c.req.header("authorization"))), digest(token))) return await next();
    c.header("www-authenticate", 'Basic realm="mqb", charset="UTF-8"');
    return reject(c, 401, adminErrors.UNAUTHORIZED({}));
  };
}

function presentedToken(authorization = ""): string {
  const [, scheme = "", credentials = ""] = /^(bearer|basic) +(.+)$/i.exec(authorization) ?? [];
  if (scheme.toLowerCase() === "bearer") return credentials;
  const pair = Buffer.from(credentials, "base64").toString();
  return pair.slice(pair.indexOf(":") + 1);
}

function digest(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
