import { expressionErrors } from "../errors.ts";
import type { Value } from "../value.ts";

/** Maximum number of loop steps per evaluation. */
export const MAX_STEPS = 1_000_000;

/** Limits the text that the functions of one evaluation create or parse to 128 million characters. */
const CHARACTERS_PER_STEP = 128;

/** Provides the values of the current message. There is one per compiled expression. */
export interface Source {
  /** The field that was compiled to this slot. */
  field(slot: number): Value;
  /** Compares a field's bytes with a string whose JSON has no escapes, without decoding the field. */
  equalsString(slot: number, text: string, quoted: Buffer): boolean;
  /** Returns a number or numeric string if a double represents it exactly, otherwise undefined. */
  plainNumber(slot: number): number | undefined;
  /** Returns a metadata value, or null. */
  meta(key: string): Value;
  allMetadata(): Value;
  /** `$root`, the whole payload. */
  root(): Value;
}

/** The state of one evaluation. */
export class Frame {
  readonly source: Source;
  /** The current elements of the active loops, innermost last. */
  readonly elements: Value[] = [];
  readonly locals = new Map<string, Value>();
  private steps = 0;

  constructor(source: Source) {
    this.source = source;
  }

  reset(): void {
    this.steps = 0;
    // Check first, because clearing an empty collection costs more than evaluating a small expression.
    if (this.elements.length > 0) this.elements.length = 0;
    if (this.locals.size > 0) this.locals.clear();
  }

  step(count = 1): void {
    this.steps += count;
    if (this.steps > MAX_STEPS) throw expressionErrors.STEP_LIMIT({ limit: MAX_STEPS });
  }

  stepText(length: number): void {
    this.step(Math.floor(length / CHARACTERS_PER_STEP));
  }
}

/** A compiled expression, or a part of one. */
export type Code = (frame: Frame) => Value;
