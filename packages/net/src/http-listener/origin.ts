import * as z from "zod";
import { isLoopback } from "../address.ts";
import type { Request } from "./protocol.ts";

const ANY = "*";

/** The `allowed_origins` option of a listener. */
export const originsSchema = z.array(
  z.string().regex(/^(?:\*|null|[a-z][a-z0-9+.-]*:\/\/[^/*\s]+)$/i, {
    error: 'expected an origin without a path, such as https://app.example, or "*"',
  }),
);

/** The response text for a request that {@link isForeignOrigin} detects. */
export const FOREIGN_ORIGIN = "Requests from this web page are not allowed; add its origin to allowed_origins";

/** Whether a web page sent the request, and its origin is neither the listener's own nor one of `allowed`. */
export function isForeignOrigin(request: Request, allowed: readonly string[]): boolean {
  const origin = request.headers.origin?.toLowerCase();
  // Browsers send no Origin when they load an image or follow a link.
  if (origin === undefined) return request.headers["sec-fetch-site"] === "cross-site" && !allowed.includes(ANY);
  if (allowed.some((one) => one === ANY || one.toLowerCase() === origin)) return false;
  const host = hostOf(request);
  if (origin.replace(/^\w+:\/\//, "") !== host) return true;
  // DNS rebinding: a page whose name resolves to a loopback address appears to be of the same origin.
  return arrivedOnLoopback(request) && !isLoopback(withoutPort(host));
}

/** Whether the client addressed its own machine, directly or through a forwarded port. */
export function isLocalRequest(request: Request): boolean {
  return arrivedOnLoopback(request) || isLoopback(withoutPort(hostOf(request)));
}

function arrivedOnLoopback({ socket }: Request): boolean {
  return isLoopback(socket.localAddress ?? "");
}

function hostOf({ headers }: Request): string {
  return String(headers[":authority"] ?? headers.host ?? "").toLowerCase();
}

function withoutPort(host: string): string {
  return host.replace(/:\d+$/, "");
}
