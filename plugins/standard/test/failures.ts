import { defineErrors, errorRow } from "@mqb/core/plugin";
import { expect } from "vitest";

/** Errors of each kind, for sinks that fail. */
export const failures = defineErrors("MQB_TEST", {
  BUSY: errorRow<Record<string, never>>({ kind: "retryable", message: () => "the sink is busy" }),
  REJECTED: errorRow<Record<string, never>>({ kind: "permanent", message: () => "the sink rejects the message" }),
  CONNECTION_LOST: errorRow<Record<string, never>>({ kind: "connection", message: () => "the connection is lost" }),
  CONFIG: errorRow<Record<string, never>>({ kind: "config", message: () => "there is no such table" }),
});

export const busy = failures.BUSY({});
export const rejected = failures.REJECTED({});
export const connectionLost = failures.CONNECTION_LOST({});

/** Matches the outcome of a dead letter, which carries the failure. */
export const DEAD_LETTERED = { type: "dead_lettered", error: expect.any(Error) as unknown };
