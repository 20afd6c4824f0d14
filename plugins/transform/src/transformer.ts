import { Pieces } from "@mqb/kernel";
import { Message, type MessageBatch, type Metadata, type Rejection, type Stage, type StageResult } from "@mqb/sdk";
import { CHANGE_METADATA, mapOldRow } from "@mqb/sdk/tables";
import { BatchBuilder, BufferPool, ChangeStep, type FieldWatch, isSlabUtf8 } from "@mqb/sdk/unstable";
import type { ChangeTransform } from "./change-transform.ts";
import { errors } from "./errors.ts";
import type { Failure } from "./failure.ts";
import { failureText, type RowTransformer } from "./row-transformer.ts";

const ERROR_KEY = "mqb.transform_error";
const EMPTY = Buffer.alloc(0);

/** Transforms each batch into one slab. Message objects are created only if an expression or a change event needs them. */
export class Transformer implements Stage {
  readonly unsafeRunsEarly = true;
  watch: FieldWatch | undefined;
  private readonly rows: RowTransformer;
  private readonly changes: ChangeTransform;
  private readonly passThrough: boolean;
  /**
   * Whether each message's metadata is read during the pass: to fail for a lost key, or because a stage could replace a value
   * that an update omits. Otherwise it is converted only when a later step reads it.
   */
  private readonly inspectsEvents: boolean;
  private readonly pieces = new Pieces();
  private readonly pool = new BufferPool();

  /** @param changes It must have its own stages, because it runs in the middle of a batch. */
  constructor(rows: RowTransformer, changes: ChangeTransform, onError: "reject" | "pass_through") {
    this.rows = rows;
    this.changes = changes;
    this.passThrough = onError === "pass_through";
    const { mapping, expression, schema } = rows.stages;
    const fillsIn = mapping?.keepsAbsence === false || expression !== undefined || schema?.hasDefaults === true;
    this.inspectsEvents = fillsIn || changes.step.isApplied;
  }

  process(batch: MessageBatch): StageResult {
    const { length, unsafeSlab: slab } = batch;
    const { rows, pieces: out } = this;
    out.begin(slab ? slab.bytes : EMPTY);
    const builder = new BatchBuilder(batch, out);
    const isKnownUtf8 = isSlabUtf8(slab);
    const rejected: Rejection[] = [];
    const converted = new Map<number, Metadata>();

    rows.begin(batch);
    for (let index = 0; index < length; index++) {
      const bytes = slab ? slab.bytes : batch.payload(index);
      const start = slab ? slab.starts[index]! : 0;
      const end = slab ? slab.ends[index]! : bytes.length;
      const mark = out.length;
      const isWritten = rows.write(batch, index, bytes, start, end, isKnownUtf8, out);

      try {
        if (!isWritten || this.inspectsEvents) this.finish(batch, index, isWritten, mark, converted);
        builder.keep(index);
      } catch (error) {
        out.length = mark;
        rejected.push({ index, error });
      }
    }

    const written = out.join(this.pool.take);
    const result = builder.finish(written, (index) => converted.get(index) ?? this.metadataOf(batch, index));
    return { ...result, rejected, unsafeRelease: () => this.pool.release(written) };
  }

  /**
   * Handles a failure or a change event. It may replace the output from `mark` on, and store metadata in `converted`.
   * @throws The error that rejects the message.
   */
  private finish(
    batch: MessageBatch,
    index: number,
    isWritten: boolean,
    mark: number,
    converted: Map<number, Metadata>,
  ): void {
    const { changes } = this;
    const metadata = batch.metadata(index);
    const isEvent = ChangeStep.isEvent(metadata);

    let result: Message | undefined;
    if (isEvent && metadata.has(CHANGE_METADATA.unchanged)) {
      result = changes.partialUpdate(batch.at(index));
    } else if (isWritten) {
      if (isEvent && changes.step.isApplied) converted.set(index, changes.metadataOf(batch.at(index)));
      return;
    } else if (isEvent && (changes.step.isApplied || !this.passThrough)) {
      result = changes.withoutRow(batch.at(index));
    }
    result ??= this.passOrReject(batch.at(index), (isWritten ? changes.rows : this.rows).failure!);

    this.pieces.length = mark;
    this.pieces.put(result.payload);
    converted.set(index, result.metadata);
  }

  private passOrReject({ payload, metadata }: Message, failure: Failure): Message {
    if (!this.passThrough) throw errors.FAILED(failure, { subject: "transform" });
    return new Message(payload, new Map(mapOldRow(metadata, () => undefined)).set(ERROR_KEY, failureText(failure)));
  }

  private metadataOf(batch: MessageBatch, index: number): Metadata | undefined {
    const metadata = batch.metadata(index);
    if (ChangeStep.isEvent(metadata)) return this.changes.lateMetadataOf(batch.at(index));
    return metadata === batch.shared ? undefined : metadata;
  }
}
