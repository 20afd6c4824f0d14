// The names that mqb gives to positions. They are stored in brokers and databases, so a change here would make every
// route and copy start over.

import { hash } from "node:crypto";
import { routePositionName as nameOfRoute, ROUTE_PREFIX } from "@mqb/core/unstable";

const HALF_LENGTH = 16;
const NO_SERVERS = "0".repeat(HALF_LENGTH);
/** A replication slot has the same name with underscores. */
const COPY_NAME = /(?:^|:)((?:copy-|mqb_copy_)([\da-f]{16})([\da-f]{16}))$/;

/** The name of a short route's position, such as `mqb-route-alerts` for `alerts`. It is valid as a group, a queue and a file name. */
export function routePositionName(route: string): string {
  return nameOfRoute(route);
}

/** Whether an id is that of a short route, and not of a copy or chosen by the user. */
export function isRoutePosition(id: unknown): boolean {
  return typeof id === "string" && id.startsWith(ROUTE_PREFIX);
}

/** Whether the key of a store holds the position of a short route. */
export function isRouteKey(key: string): boolean {
  return /(?:^|:)mqb[-_]route[-_][\w-]*$/.test(key);
}

/**
 * The name of a copy's position: `copy-` and 32 hexadecimal digits. The servers affect only the second half, so that a
 * store can recognize the same copy under another host name.
 * @param job A canonical description of what is read and where it goes.
 */
export function copyPositionName(job: string, servers: readonly string[]): string {
  const half = (text: string): string => hash("sha256", text).slice(0, HALF_LENGTH);
  return `copy-${half(job)}${servers.length === 0 ? NO_SERVERS : half(servers.join(" "))}`;
}

/** Whether an id was derived for a copy. */
export function isCopyPosition(id: unknown): boolean {
  return typeof id === "string" && COPY_NAME.test(id);
}

/** Parses the store key of a copy's position. Returns `undefined` for other keys, and for a copy without servers. */
export function parseCopyKey(key: string): { readonly name: string; readonly job: string } | undefined {
  const [, name, job, servers] = COPY_NAME.exec(key) ?? [];
  return name === undefined || job === undefined || servers === NO_SERVERS ? undefined : { name, job };
}
