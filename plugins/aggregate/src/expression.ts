import type { FieldReader, Reducer } from "@mqb/reducers";
import { describeError } from "@mqb/sdk";
import type { Computation, GrowingBuffer } from "@mqb/sdk/unstable";
import { errors } from "./errors.ts";

/** Stops a state that grows with every message before it exhausts memory. */
const MAX_STATE_LENGTH = 1024 * 1024;

/** A deeper state could be stored but not parsed again. */
const MAX_STATE_DEPTH = 500;

/** A state computed by an expression. Null is a valid state. */
export class ExpressionReducer implements Reducer {
  readonly timed = false;
  readonly late = false;
  reason = "";
  private readonly into: string;
  private readonly computation: Computation;
  private readonly output: Computation | undefined;
  private readonly hidden: boolean;
  private readonly variables: unknown[] = [null];

  /** With `hidden`, messages do not carry the new state. Throws compilation errors. */
  constructor(
    expression: string,
    output: string | undefined,
    into: string,
    hidden: boolean,
    compile: (source: string) => Computation,
  ) {
    this.into = into;
    this.hidden = hidden || output !== undefined;
    this.computation = compile(expression);
    this.output = output === undefined ? undefined : compile(output);
  }

  update(reader: FieldReader, before: unknown): unknown {
    const state = this.compute(this.computation, reader, before ?? null);
    if (state === undefined || !this.hidden) return state;
    return this.checkLimits(this.computation.write(state, true)) === undefined ? undefined : state;
  }

  writeResult(reader: FieldReader, state: unknown, _time: number | undefined, out: GrowingBuffer): boolean {
    const result = this.output ? this.compute(this.output, reader, state) : state;
    const text = result === undefined ? undefined : this.checkLimits(this.computation.write(result));
    if (text === undefined) return false;
    out.text(text);
    return true;
  }

  load(json: Uint8Array): unknown {
    try {
      return this.computation.read(json);
    } catch (cause) {
      throw errors.STATE({ into: this.into, reason: "it is not JSON that an expression can read" }, { cause });
    }
  }

  save(state: unknown): string {
    return this.computation.write(state, true);
  }

  private compute(computation: Computation, { batch, index }: FieldReader, state: unknown): unknown {
    this.variables[0] = state;
    try {
      return computation.compute(batch, index, this.variables) ?? null;
    } catch (error) {
      return this.fail(`the expression fails: ${describeError(error)}`);
    }
  }

  private checkLimits(text: string): string | undefined {
    if (text.length > MAX_STATE_LENGTH) return this.fail("the state has grown too large");
    return text.length > MAX_STATE_DEPTH && depthOf(text) > MAX_STATE_DEPTH
      ? this.fail("the state nests too deep")
      : text;
  }

  private fail(reason: string): undefined {
    this.reason = reason;
    return undefined;
  }
}

/** The nesting depth of a JSON document. */
function depthOf(json: string): number {
  let [depth, deepest, inString] = [0, 0, false];
  for (let at = 0; at < json.length; at++) {
    const char = json[at];
    if (inString) {
      if (char === "\\") at++;
      else if (char === '"') inString = false;
    } else if (char === '"') inString = true;
    else if (char === "[" || char === "{") deepest = Math.max(deepest, ++depth);
    else if (char === "]" || char === "}") depth--;
  }
  return deepest;
}
