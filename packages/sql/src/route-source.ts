import { routeKey } from "@mqb/sdk";

/** Tells an output the URL of its route's SQL input, which opens later, and the `tableLocation` of an outbox. */
export const ROUTE_SOURCE = routeKey<{ url?: string; outbox?: string }>("@mqb/sql source", () => ({}));
