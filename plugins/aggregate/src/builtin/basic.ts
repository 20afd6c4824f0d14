import type { JsonPath } from "@mqb/json";
import type { GrowingBuffer } from "@mqb/sdk/unstable";
import { add, compare, type Exact, toDouble } from "../number/exact.ts";
import { writeDouble, writeExact, writeInteger } from "../number/format.ts";
import type { Builtin, Slots, Step } from "./builtin.ts";

const MAX_INT32 = 2 ** 31 - 1;

/** The number of messages. */
export class Count implements Builtin {
  readonly slots = 1;
  readonly path = undefined;
  readonly exact = false;
  readonly timed = false;

  update(slots: Slots, at: number): void {
    slots[at] = (slots[at] as number) + 1;
  }

  writeResult(slots: Slots, at: number, _seconds: number, out: GrowingBuffer): void {
    const count = slots[at] as number;
    if (count <= MAX_INT32) writeInteger(count, out);
    else out.text(String(count));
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

  writeResult(slots: Slots, at: number, _seconds: number, out: GrowingBuffer): void {
    writeExact(slots[at]!, out);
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

  writeResult(slots: Slots, at: number, _seconds: number, out: GrowingBuffer): void {
    writeExact(slots[at]!, out);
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

  writeResult(slots: Slots, at: number, _seconds: number, out: GrowingBuffer): void {
    writeDouble(toDouble(slots[at]!) / toDouble(slots[at + 1]!), out);
  }
}
