import { isUtf8 } from "node:buffer";
import { spliceFields } from "@mqb/json";
import { Pieces } from "@mqb/kernel";
import {
  batchOf,
  Message,
  type MessageBatch,
  type Metadata,
  type Rejection,
  type Stage,
  type StageResult,
} from "@mqb/sdk";
import { CHANGE_METADATA, mapOldRow } from "@mqb/sdk/tables";
import { BatchBuilder, BufferPool, type ByteSink, type FieldWatch, GrowingBuffer, isSlabUtf8 } from "@mqb/sdk/unstable";
import { errors } from "./errors.ts";
import type { ExpressionStage } from "./expression.ts";
import { type Failure, keySegment, parseFailure } from "./failure.ts";
import type { Mapping } from "./mapping.ts";
import { fieldsOf, needsOmitted, omittedFields } from "./omitted.ts";
import { renameInMetadata } from "./renames.ts";
import type { SchemaStage } from "./schema/stage.ts";

/** The stages of a transform, in order. */
export interface Stages {
  readonly mapping?: Mapping | undefined;
  readonly expression?: ExpressionStage | undefined;
  readonly schema?: SchemaStage | undefined;
}

const ERROR_KEY = "mqb.transform_error";
const EMPTY = Buffer.alloc(0);

/** Transforms each batch into one slab. Message objects are created only if an expression needs them. */
export class Transformer implements Stage {
  readonly unsafeRunsEarly = true;
  watch: FieldWatch | undefined;
  private readonly stages: Stages;
  private readonly passThrough: boolean;
  private readonly transformsOldRows: boolean;
  /** Whether a stage could replace a value that an update omits. Otherwise no pass over the metadata is needed. */
  private readonly guardsOmitted: boolean;
  private readonly scratch = new GrowingBuffer();
  private readonly pieces = new Pieces();
  private readonly pool = new BufferPool();
  private failure: Failure | undefined;

  /** @param transformsOldRows Otherwise the old row of a change event is removed, which needs no pass over the metadata. */
  constructor(stages: Stages, onError: "reject" | "pass_through", transformsOldRows = false) {
    this.transformsOldRows = transformsOldRows;
    this.stages = stages;
    this.passThrough = onError === "pass_through";
    const { mapping, expression, schema } = stages;
    this.guardsOmitted = mapping?.keepsAbsence === false || expression !== undefined || schema?.hasDefaults === true;
  }

  process(batch: MessageBatch): StageResult {
    return this.transformBatch(batch, this.transformsOldRows ? this.transformOldRows(batch) : undefined);
  }

  /** Returns the results by the index of their message. An old row that fails has none, even with `pass_through`. */
  private transformOldRows(batch: MessageBatch): Map<number, string> {
    const indices: number[] = [];
    const rows: Message[] = [];
    for (let index = 0; index < batch.length; index++) {
      const oldRow = batch.metadata(index).get(CHANGE_METADATA.oldRow);
      if (oldRow === undefined) continue;
      indices.push(index);
      rows.push(batch.at(index).with({ payload: oldRow, metadata: { [ERROR_KEY]: undefined } }));
    }
    const results = new Map<number, string>();
    if (rows.length === 0) return results;
    const { batch: transformed, origins, unsafeRelease } = this.transformBatch(batchOf(rows), undefined);
    for (let at = 0; at < transformed.length; at++)
      if (!transformed.metadata(at).has(ERROR_KEY))
        results.set(indices[origins?.[at] ?? at]!, transformed.at(at).text());
    unsafeRelease?.();
    return results;
  }

  private transformBatch(batch: MessageBatch, oldRows: ReadonlyMap<number, string> | undefined): StageResult {
    const { length, unsafeSlab: slab } = batch;
    const out = this.pieces;
    out.begin(slab ? slab.bytes : EMPTY);
    const builder = new BatchBuilder(batch, out);
    const isKnownUtf8 = isSlabUtf8(slab);
    const rejected: Rejection[] = [];
    const reasons = new Map<number, string>();
    const unchanged = new Map<number, readonly string[]>();
    const { mapping, expression, schema } = this.stages;
    (mapping ?? expression ?? schema)?.begin(batch);
    for (let index = 0; index < length; index++) {
      const bytes = slab ? slab.bytes : batch.payload(index);
      const start = slab ? slab.starts[index]! : 0;
      const end = slab ? slab.ends[index]! : bytes.length;
      const mark = out.length;
      const isWritten =
        this.guardsOmitted && batch.metadata(index).has(CHANGE_METADATA.unchanged)
          ? this.transformPartial(batch, index, out, unchanged)
          : this.transformMessage(batch, index, bytes, start, end, isKnownUtf8, out);
      if (!isWritten) {
        out.length = mark;
        const failure = this.failure!;
        if (!this.passThrough) {
          rejected.push({ index, error: errors.FAILED(failure) });
          continue;
        }
        out.copy(bytes, start, end);
        reasons.set(index, failureText(failure));
      }
      builder.keep(index);
    }
    const metadataOf = (index: number): Metadata | undefined => {
      let metadata = mapOldRow(batch.metadata(index), () => oldRows?.get(index));
      if (reasons.has(index)) return new Map(metadata).set(ERROR_KEY, reasons.get(index)!);
      if (mapping?.renames && !expression) metadata = renameInMetadata(metadata, mapping.copiesOf, mapping.derivedFrom);
      if (unchanged.has(index))
        metadata = new Map(metadata).set(CHANGE_METADATA.unchanged, JSON.stringify(unchanged.get(index)));
      return metadata === batch.shared ? undefined : metadata;
    };
    const written = out.join(this.pool.take);
    return { ...builder.finish(written, metadataOf), rejected, unsafeRelease: () => this.pool.release(written) };
  }

  /** Transforms an update that omits fields, and stores their new names in `unchanged`. */
  private transformPartial(
    batch: MessageBatch,
    index: number,
    out: ByteSink,
    unchanged: Map<number, readonly string[]>,
  ): boolean {
    const { mapping, expression } = this.stages;
    const { unsafeSlab: slab } = batch;
    const payload = batch.payload(index);
    const omitted = omittedFields(batch.metadata(index), payload);
    const names = mapping && omitted.length > 0 ? mapping.omittedOutputs(omitted) : omitted;
    if (!names) return this.failed(mapping!);
    const buffer = new GrowingBuffer();
    const [bytes, start] = slab ? [slab.bytes, slab.starts[index]!] : [payload, 0];
    if (!this.transformMessage(batch, index, bytes, start, start + payload.length, false, buffer)) return false;
    let result: Uint8Array = buffer.written();
    const fields = fieldsOf(result);
    if (expression) {
      // It is not known which results depend on a field. Sinks only recognize a null under the same name.
      const lost = names.find((name) => expression.fields.includes(name) && fields.get(name) !== null);
      if (lost !== undefined) {
        const text = needsOmitted("the expression");
        return this.failed({ failure: { path: `$${keySegment(lost)}`, reason: "expression", text } });
      }
    } else {
      const defaults = names.filter((name) => fields.has(name)).map((name) => ({ path: [name], value: undefined }));
      if (defaults.length > 0) result = spliceFields(result, 0, result.length, defaults);
    }
    if (mapping) unchanged.set(index, names);
    out.put(result);
    return true;
  }

  private transformMessage(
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
