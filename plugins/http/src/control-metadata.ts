import type { ControlKey } from "@mqb/sdk";
import { METHOD, METHOD_HEADERS, PATH, PATH_HEADERS, QUERY, STATUS, TRAILER_PREFIX } from "./wire/headers.ts";

const enabledBy = "`allow_override: true`, or an output without credentials that configures no path or query";

export const controlMetadata: readonly ControlKey[] = [
  { key: METHOD, effect: "selects the request method", enabledBy, hostileValue: "DELETE" },
  { key: PATH, effect: "selects the request path", enabledBy, hostileValue: "/admin" },
  { key: QUERY, effect: "selects the request query", enabledBy, hostileValue: "all=true" },
  ...METHOD_HEADERS.map((key) => ({
    key,
    effect: "replaces the method in some servers",
    enabledBy,
    hostileValue: "DELETE",
  })),
  ...PATH_HEADERS.map((key) => ({
    key,
    effect: "replaces the path in some servers",
    enabledBy,
    hostileValue: "/admin",
  })),
  { key: STATUS, effect: "sets the status of a reply to an HTTP client", hostileValue: "500" },
  { key: `${TRAILER_PREFIX}*`, effect: "adds a trailer to a reply to an HTTP client", hostileValue: "x" },
];
