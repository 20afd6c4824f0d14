import { Message, type MessageBatch, type Metadata, type Stage, type StageResult } from "@mqb/sdk";
import { CHANGE_METADATA, mapOldRow } from "@mqb/sdk/tables";
import { BatchEditor, ChangeStep, type FieldWatch, isSlabUtf8 } from "@mqb/sdk/unstable";
import type { ChangeTransform } from "./change-transform.ts";
import { errors } from "./errors.ts";
import type { Failure } from "./failure.ts";
import { failureText, type RowTransformer } from "./row-transformer.ts";

const ERROR_KEY = "mqb.transform_error";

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
  private readonly editor = new BatchEditor();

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
    const { rows } = this;
    const isKnownUtf8 = isSlabUtf8(batch.unsafeSlab);
    const converted = new Map<number, Metadata>();

    rows.begin(batch);
    return this.editor.run(
      batch,
      (index, bytes, start, end, out) => {
        const mark = out.length;
        const isWritten = rows.write(batch, index, bytes, start, end, isKnownUtf8, out);
        const payload = !isWritten || this.inspectsEvents ? this.finish(batch, index, isWritten, converted) : undefined;
        if (!payload) return;

        out.length = mark;
        out.put(payload);
      },
      (index) => converted.get(index) ?? this.metadataOf(batch, index),
    );
  }

  /**
   * Handles a failure or a change event. It may store metadata in `converted`.
   * @returns The payload, if it is not the one that was written.
   * @throws The error that rejects the message.
   */
  private finish(
    batch: MessageBatch,
    index: number,
    isWritten: boolean,
    converted: Map<number, Metadata>,
  ): Uint8Array | undefined {
    const { changes } = this;
    const metadata = batch.metadata(index);
    const isEvent = ChangeStep.isEvent(metadata);

    let result: Message | undefined;
    if (isEvent && metadata.has(CHANGE_METADATA.unchanged)) {
      result = changes.partialUpdate(batch.at(index));
    } else if (isWritten) {
      if (isEvent && changes.step.isApplied) converted.set(index, changes.metadataOf(batch.at(index)));
      return undefined;
    } else if (isEvent && (changes.step.isApplied || !this.passThrough)) {
      result = changes.withoutRow(batch.at(index));
    }
    result ??= this.passOrReject(batch.at(index), (isWritten ? changes.rows : this.rows).failure!);

    converted.set(index, result.metadata);
    return result.payload;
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
