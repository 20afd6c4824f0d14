// The names that mqb derives from a route's name. They are stored, so a change here would make every route start over.

import { hash } from "node:crypto";

export const ROUTE_PREFIX = "mqb-route-";
const MAX_ROUTE_LENGTH = 64;

/** The name of a short route's position, such as `mqb-route-alerts` for `alerts`. It is valid as a group, a queue and a file name. */
export function routePositionName(route: string): string {
  const safe = route.replace(/[^\w-]/g, "_").slice(0, MAX_ROUTE_LENGTH);
  // The digest keeps `a.b` and `a b` apart.
  return ROUTE_PREFIX + (safe === route ? route : `${safe}-${hash("sha256", route).slice(0, 8)}`);
}

/** A route's own folder does not depend on its target, so the target can change without losing the position. */
export function routeFolder(route: string): string {
  return `.mqb/${routePositionName(route)}`;
}

/** The file in which a route without `dead_letter` saves the messages that would otherwise be lost. */
export function letterFilePath(route: string): string {
  return `${routeFolder(route)}/dead-letters.jsonl`;
}
