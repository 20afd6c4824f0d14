import { isJsonArray, JsonNumber, parseJson } from "@mqb/json";
import { readUnixTime } from "@mqb/sdk/tables";
import type { GrowingBuffer } from "@mqb/sdk/unstable";
import type { Builtin, Slots, Step } from "./builtin/basic.ts";
import type { FieldReader, Paths } from "./field-reader.ts";
import { type Exact, formatExact, isBounded, readExact, toDouble } from "./exact.ts";
import type { Reducer } from "./reducer.ts";

interface Field {
  readonly name: string;
  readonly builtin: Builtin;
  /** The index of its first state slot. */
  readonly at: number;
  /** The slot of its payload field, or -1. */
  readonly slot: number;
  /** The JSON that precedes its result. */
  readonly prefix: Buffer;
}

/** Creates the error for a stored state that cannot be loaded. */
type Unreadable = (reason: string, options: { readonly cause?: unknown }) => Error;

const CLOSE = 0x7d;

const YEAR_10000_SECONDS = 253_402_300_800;

/** Named built-in aggregates. The state is one array of numbers in field order, followed by the newest time. */
export class FieldsReducer implements Reducer<Slots> {
  readonly timed: boolean;
  reason = "";
  late = false;
  private readonly unreadable: Unreadable;
  /** Times come from the messages instead of the clock. */
  private readonly ordered: boolean;
  private readonly fields: readonly Field[];
  private readonly size: number;
  private readonly values: Exact[];
  private readonly step: Step = { first: true, late: false, distance: 0 };

  constructor(builtins: ReadonlyMap<string, Builtin>, unreadable: Unreadable, ordered: boolean, paths: Paths) {
    this.unreadable = unreadable;
    this.ordered = ordered;
    let at = 0;
    this.fields = [...builtins]
      .sort(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
      .map(([name, builtin], index): Field => {
        const slot = builtin.path ? paths.slot(builtin.path) : -1;
        const field = { name, builtin, at, slot, prefix: prefixOf(name, index) };
        at += builtin.slots;
        return field;
      });
    this.size = at;
    this.timed = ordered || this.fields.some(({ builtin }) => builtin.timed);
    this.values = new Array<Exact>(this.fields.length).fill(0);
  }

  update(reader: FieldReader, before: Slots | undefined, time: number): Slots | undefined {
    const { fields, values, size, step } = this;
    for (let i = 0; i < fields.length; i++) {
      const { slot } = fields[i]!;
      if (slot < 0) continue;
      const value = reader.number(slot);
      if (value === undefined) return this.fail(`the field ${reader.name(slot)} is missing or not a number`);
      values[i] = value;
    }
    const slots = before ? before.slice() : new Array<Exact>(size).fill(0);
    step.first = before === undefined;
    step.late = false;
    step.distance = 0;
    if (this.timed) slots[size] = this.advanceTime(reader, before?.[size] as number | undefined, time);
    this.late = step.late;
    for (let i = 0; i < fields.length; i++) {
      const { builtin, at } = fields[i]!;
      builtin.update(slots, at, values[i]!, step);
    }
    for (let i = 0; i < size; i++) {
      if (!isBounded(slots[i]!)) return this.fail("a result is too large for a number");
    }
    return slots;
  }

  writeResult(_reading: FieldReader, slots: Slots, time: number | undefined, out: GrowingBuffer): boolean {
    const newest = this.timed ? (slots[this.size] as number | undefined) : undefined;
    const seconds = time === undefined || newest === undefined ? 0 : time - newest;
    const { fields } = this;
    for (let i = 0; i < fields.length; i++) {
      const { builtin, at, prefix } = fields[i]!;
      out.put(prefix);
      out.ascii(builtin.result(slots, at, seconds));
    }
    out.byte(CLOSE);
    return true;
  }

  /** Returns the result of one field as JSON, without decay. */
  result(slots: Slots, name: string): string {
    const { builtin, at } = this.fields.find((field) => field.name === name)!;
    return builtin.result(slots, at, 0);
  }

  load(json: Uint8Array): Slots {
    const invalid = (reason: string, cause?: unknown): Error =>
      this.unreadable(reason, cause === undefined ? {} : { cause });
    let stored: ReturnType<typeof parseJson>;
    try {
      stored = parseJson(json);
    } catch (cause) {
      throw invalid("it is not JSON", cause);
    }
    if (!isJsonArray(stored) || !stored.every((slot) => slot instanceof JsonNumber)) {
      throw invalid("it is not the array of numbers that `fields` stores");
    }
    // A state that was stored before `time` was set has no newest time yet.
    const { size } = this;
    if (stored.length !== size && !(this.timed && stored.length === size + 1)) {
      throw invalid(`it has ${stored.length} numbers, and these \`fields\` have ${size + (this.timed ? 1 : 0)}`);
    }
    const slots: Slots = stored.map(({ text }) => readExact(text) ?? Number.NaN);
    for (const { builtin, at } of this.fields) {
      if (!builtin.exact) for (let i = at; i < at + builtin.slots; i++) slots[i] = toDouble(slots[i]!);
    }
    if (slots.length > size) slots[size] = storedSeconds(toDouble(slots[size]!));
    if (slots.some((slot) => Number.isNaN(slot))) throw invalid("a number is out of range");
    return slots;
  }

  save(slots: Slots): string {
    return `[${slots.map(formatExact).join(",")}]`;
  }

  /** Updates `step` for the message and returns the newest time. */
  private advanceTime(reader: FieldReader, newest: number | undefined, time: number): number {
    if (newest === undefined) return time;
    const { step } = this;
    if (time >= newest) {
      step.distance = time - newest;
      return time;
    }
    // Setting the clock back must not make messages late.
    if (!this.ordered) return newest;
    if (reader.overwrites()) return time;
    step.late = true;
    step.distance = newest - time;
    return newest;
  }

  private fail(reason: string): undefined {
    this.reason = reason;
    return undefined;
  }
}

/**
 * Releases up to 0.2.0 took microseconds and nanoseconds for milliseconds, and so stored a time after the year 9999. Every
 * later message would be late beside it, so read it as the finer unit that it is.
 */
function storedSeconds(newest: number): number {
  const time = newest < YEAR_10000_SECONDS ? undefined : readUnixTime(`${newest}`);
  return time ? time.epochMilliseconds / 1000 : newest;
}

function prefixOf(name: string, index: number): Buffer {
  return Buffer.from(`${index === 0 ? "{" : ","}${JSON.stringify(name)}:`);
}
