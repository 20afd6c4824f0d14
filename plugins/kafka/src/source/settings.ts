import { kafkaErrors } from "../errors.ts";
import type { ConsumerOptions } from "../options/consumer.ts";

export interface ConsumerSettings {
  readonly topics: readonly string[];
  readonly groupId: string;
  /** The group id is generated, and positions are kept in the session. */
  readonly isSubscriber: boolean;
  /** The group is not joined, and nothing is committed. */
  readonly isReadOnly: boolean;
  readonly addsSourceMetadata: boolean;
  readonly exposesPositions: boolean;
  readonly start: Start;
  readonly options: ConsumerOptions;
  /** How long a drain waits for its first assignment. */
  readonly drainJoinMs: number;
}

/** Where reading starts in a partition without an offset. A number is a time in milliseconds since the epoch. */
export type Start = "earliest" | "latest" | "error" | number;

/** The error for a drain that received no assignment in time. */
export function notJoined(group: string, ms: number): Error {
  return kafkaErrors.GROUP_FAILED({ group, action: "be joined", reason: `not within ${ms} ms` });
}
