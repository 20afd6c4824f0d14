import type { JsonPath } from "@mqb/json";
import type { GrowingBuffer } from "@mqb/sdk/unstable";
import type { Exact } from "../number/exact.ts";

/** The numeric state of all fields of an entry, concatenated. */
export type Slots = Exact[];

/** The timing of one message relative to its key's state. */
export interface Step {
  /** This is the key's first message, and the slots are zero. */
  first: boolean;
  /** Older than the newest message of the key. */
  late: boolean;
  /** Seconds between this message and the newest one, or 0 without a clock. */
  distance: number;
}

/** A built-in aggregate. It owns `slots` slots starting at `at`. */
export interface Builtin {
  readonly slots: number;
  /** The payload field that it reads, if any. */
  readonly path: JsonPath | undefined;
  /** Its slots are exact decimals, not doubles. */
  readonly exact: boolean;
  /** Its result depends on the time between messages. */
  readonly timed: boolean;
  /** Updates the state. `value` is the number at `path`, or 0. */
  update(slots: Slots, at: number, value: Exact, step: Step): void;
  /** Writes the result as JSON, decayed by `seconds`. */
  writeResult(slots: Slots, at: number, seconds: number, out: GrowingBuffer): void;
}
