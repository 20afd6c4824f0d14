import { isUtf8 } from "node:buffer";
import { batchOf, Message, type MessageBatch } from "@mqb/sdk";
import { type ByteSink, GrowingBuffer } from "@mqb/sdk/unstable";
import type { ExpressionStage } from "./expression.ts";
import { type Failure, parseFailure } from "./failure.ts";
import type { Mapping } from "./mapping.ts";
import type { SchemaStage } from "./schema/stage.ts";

/** The stages of a transform, in order. */
export interface Stages {
  readonly mapping?: Mapping | undefined;
  readonly expression?: ExpressionStage | undefined;
  readonly schema?: SchemaStage | undefined;
}

/** Runs the stages on single messages. */
export class RowTransformer {
  readonly stages: Stages;
  failure: Failure | undefined;
  private readonly scratch = new GrowingBuffer();

  constructor(stages: Stages) {
    this.stages = stages;
  }

  begin(batch: MessageBatch): void {
    const { mapping, expression, schema } = this.stages;
    (mapping ?? expression ?? schema)?.begin(batch);
  }

  /** Returns the new payload of a message that is in no batch, or `undefined` if a stage fails. */
  transform(message: Message): Uint8Array | undefined {
    const { payload } = message;
    const batch = batchOf([message]);
    const out = new GrowingBuffer();
    this.begin(batch);
    return this.write(batch, 0, payload, 0, payload.length, false, out) ? out.written() : undefined;
  }

  /** Appends the result for one message of the batch that `begin` has selected. On failure, returns false and sets `failure`. */
  write(
    batch: MessageBatch,
    index: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    isKnownUtf8: boolean,
    out: ByteSink,
  ): boolean {
    const { mapping, expression, schema } = this.stages;
    if (!isKnownUtf8 && !isUtf8(bytes.subarray(start, end))) {
      this.failure = parseFailure(bytes.subarray(start, end));
      return false;
    }
    let [from, at, to] = [bytes, start, end];
    if (mapping) {
      const { scratch } = this;
      const last = !expression && !schema;
      scratch.length = 0;
      if (!mapping.apply(batch, index, last ? out : scratch)) return this.failed(mapping);
      if (last) return true;
      [from, at, to] = [scratch.bytes, 0, scratch.length];
    }
    if (expression) {
      const written = !mapping && !schema ? expression.write(index, out) : undefined;
      if (written !== undefined) return written || this.failed(expression);
      const message = mapping ? new Message(from.subarray(at, to), batch.metadata(index)) : batch.at(index);
      const computed = expression.apply(message);
      if (!computed) return this.failed(expression);
      [from, at, to] = [computed, 0, computed.length];
    }
    return this.writeChecked(index, from, at, to, out);
  }

  /** Writes the result of the earlier stages through the schema, if there is one. */
  private writeChecked(index: number, bytes: Uint8Array, start: number, end: number, out: ByteSink): boolean {
    const { mapping, expression, schema } = this.stages;
    if (!schema) {
      out.copy(bytes, start, end);
      return true;
    }
    const isValid =
      mapping || expression
        ? schema.applyBuffered(bytes, start, end, out)
        : schema.applyTo(index, bytes, start, end, out);
    return isValid || this.failed(schema);
  }

  private failed(stage: { readonly failure: Failure | undefined }): false {
    this.failure = stage.failure;
    return false;
  }
}

export function failureText({ path, reason, text }: Failure): string {
  return `transform failed at ${path} [${reason}]: ${text}`;
}
