import { routeKey } from "@mqb/sdk";

/** Tells an output the URL of its route's SQL input, which opens later. */
export const ROUTE_SOURCE = routeKey<{ url?: string }>("@mqb/sql source", () => ({}));
