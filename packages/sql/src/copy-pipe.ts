/**
 * The COPY pipe. A PostgreSQL source delivers the text of `COPY … TO STDOUT` in a `CopyBatch`, and a PostgreSQL sink that
 * receives that very batch passes the text to `COPY … FROM STDIN`. To all other code it is an ordinary batch of JSON rows.
 */
import {
  inheritPositions,
  type Message,
  type MessageBatch,
  type MessageId,
  type Metadata,
  type OpenContext,
  routeKey,
} from "@mqb/sdk";
import type { Slab } from "@mqb/sdk/unstable";
import type { CopyColumn, CopyPage } from "./contract/scan.ts";
import type { Coercion, ColumnInfo } from "./contract/table.ts";

type Context = Pick<OpenContext, "local" | "route">;

/** Whole lines in the text format of COPY. */
export interface CopyLines {
  readonly columns: readonly CopyColumn[];
  readonly bytes: Buffer;
}

const PIPE_OFFER = routeKey<{ signal?: AbortSignal }>("@mqb/sql COPY pipe", () => ({}));

/** Announces a sink that may use the pipe, until its connection ends. The sinks of a route open before its source. */
export function offerCopyPipe(context: Context & Pick<OpenContext, "signal">): void {
  PIPE_OFFER.of(context).signal = context.signal;
}

/** Whether a source should deliver a `CopyBatch`. For any other sink, converting the rows at once is cheaper. */
export function isCopyPipeOffered(context: Context): boolean {
  return PIPE_OFFER.of(context).signal?.aborted === false;
}

/** A user-defined type counts as `text`, because the ordinary path also passes its values on unchanged. */
export function copyColumnOf({ name, portableType = "text", coercion }: ColumnInfo): CopyColumn {
  return { name, type: portableType + textFormatOf(coercion) };
}

/** The text of `money` depends on the database's locale, and that of `"char"` on the server's version. */
function textFormatOf(coercion: Coercion | undefined): string {
  if (coercion?.type === "array") return textFormatOf(coercion.element);
  if (coercion?.type === "decimal" && coercion.moneyPoint) return ` ${coercion.moneyPoint}${coercion.scale}`;
  return coercion?.type === "byte" && coercion.readsEscapes ? " escaped" : "";
}

/** Returns the rows of a page from `start` up to, but not including, `end`. */
export function linesOf({ columns, bytes, starts, ends }: CopyPage, start: number, end: number): CopyLines {
  return { columns, bytes: bytes.subarray(starts[start], ends[end - 1]! + 1) };
}

/** The text is not part of any message, so a sender cannot supply it, and a batch that is derived from this one lacks it. */
export function copyLinesOf(batch: MessageBatch): CopyLines | undefined {
  return (batch as Partial<CopyBatch>).copyLines;
}

/** Returns metadata that has the operation and the table of a message, without converting a `CopyBatch`. */
export function changeMetadata(batch: MessageBatch, index: number): Metadata {
  return copyLinesOf(batch) ? batch.shared! : batch.metadata(index);
}

/** Rows of one table as COPY text. They are converted when a payload, an id or metadata is first read. */
export class CopyBatch implements MessageBatch {
  readonly copyLines: CopyLines;
  readonly length: number;
  readonly shared: Metadata;
  locate: MessageBatch["locate"];
  positions: MessageBatch["positions"];
  private readonly convert: () => MessageBatch;
  private converted: MessageBatch | undefined;

  /** @param shared Has the operation and the table if the rows are change events. */
  constructor(lines: CopyLines, length: number, shared: Metadata, convert: () => MessageBatch) {
    this.copyLines = lines;
    this.length = length;
    this.shared = shared;
    this.convert = convert;
  }

  get unsafeHeldBytes(): number {
    return this.copyLines.bytes.length;
  }

  get byteLength(): number {
    return this.messages.byteLength;
  }

  get unsafeSlab(): Slab {
    return this.messages.unsafeSlab!;
  }

  get messages(): MessageBatch {
    return (this.converted ??= this.convert());
  }

  at(index: number): Message {
    return this.messages.at(index);
  }

  payload(index: number): Uint8Array {
    return this.messages.payload(index);
  }

  id(index: number): MessageId {
    return this.messages.id(index);
  }

  metadata(index: number): Metadata {
    return this.messages.metadata(index);
  }

  select(indices: Uint32Array): MessageBatch {
    return inheritPositions(this.messages.select(indices), this, indices);
  }

  [Symbol.iterator](): Iterator<Message> {
    return this.messages[Symbol.iterator]();
  }
}
