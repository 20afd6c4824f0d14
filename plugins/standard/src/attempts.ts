import type { Outcome } from "@mqb/sdk";

/** How many sends led to a failed outcome. Written by `retry` and read by `dlq`; absent means one. */
export const attemptCounts = new WeakMap<Outcome, number>();
