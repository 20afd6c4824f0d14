import type { JsonPath } from "@mqb/json";
import { add, compare, type Exact, formatDouble, formatExact, toDouble } from "../exact.ts";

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
  /** Returns the result as JSON, decayed by `seconds`. */
  result(slots: Slots, at: number, seconds: number): string;
}

/** The number of messages. */
export class Count implements Builtin {
  readonly slots = 1;
  readonly path = undefined;
  readonly exact = false;
  readonly timed = false;

  update(slots: Slots, at: number): void {
    slots[at] = (slots[at] as number) + 1;
  }

  result(slots: Slots, at: number): string {
    return String(slots[at]);
  }
}

/** Keeps one exact value: the minimum, the maximum or the last. */
export class Selected implements Builtin {
  readonly slots = 1;
  readonly path: JsonPath;
  readonly exact = true;
  readonly timed = false;
  private readonly select: (before: Exact, value: Exact, step: Step) => Exact;

  constructor(path: JsonPath, select: (before: Exact, value: Exact, step: Step) => Exact) {
    this.path = path;
    this.select = select;
  }

  update(slots: Slots, at: number, value: Exact, step: Step): void {
    slots[at] = step.first ? value : this.select(slots[at]!, value, step);
  }

  result(slots: Slots, at: number): string {
    return formatExact(slots[at]!);
  }
}

/** An exact sum. */
export class Sum implements Builtin {
  readonly slots = 1;
  readonly path: JsonPath;
  readonly exact = true;
  readonly timed = false;

  constructor(path: JsonPath) {
    this.path = path;
  }

  update(slots: Slots, at: number, value: Exact): void {
    slots[at] = add(slots[at]!, value);
  }

  result(slots: Slots, at: number): string {
    return formatExact(slots[at]!);
  }
}

export const minimum = (before: Exact, value: Exact): Exact => (compare(value, before) < 0 ? value : before);
export const maximum = (before: Exact, value: Exact): Exact => (compare(value, before) > 0 ? value : before);
export const latest = (before: Exact, value: Exact, step: Step): Exact => (step.late ? before : value);

/** The arithmetic mean of an exact sum. */
export class Mean implements Builtin {
  readonly slots = 2;
  readonly path: JsonPath;
  readonly exact = true;
  readonly timed = false;

  constructor(path: JsonPath) {
    this.path = path;
  }

  update(slots: Slots, at: number, value: Exact): void {
    slots[at] = add(slots[at]!, value);
    slots[at + 1] = add(slots[at + 1]!, 1);
  }

  result(slots: Slots, at: number): string {
    return formatDouble(toDouble(slots[at]!) / toDouble(slots[at + 1]!));
  }
}
