import { isUtf8 } from "node:buffer";
import {
  isJsonObject,
  isLimitError,
  jsonEquals,
  type JsonObject,
  type JsonValue,
  parseJson,
  writeJson,
} from "@mqb/json";
import { asBuffer, type MessageBatch, type Metadata, type Rejection, type Stage, type StageResult } from "@mqb/sdk";
import { CHANGE_METADATA, mapOldRow } from "@mqb/sdk/tables";
import { BatchBuilder, BufferPool, ChangeStep, GrowingBuffer, isSlabUtf8 } from "@mqb/sdk/unstable";
import { rejected } from "../errors.ts";
import { InvalidLine, type LineFormat, OTHER_LAYOUT } from "./line-format.ts";
import type { ParseSettings } from "./options.ts";

/** The size of the fields relative to that of their line, to allocate a batch's buffer once. */
const GROWTH = 2;
const TAB = 0x09;
const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const SPACE = 0x20;
const OPEN_BRACE = 0x7b;
/** Senders choose the keys of logfmt and JSON, so an error quotes only plain ones. */
const PLAIN_NAME = /^[\w.@-]{1,64}$/;

/** Parses each batch into one slab, without creating message objects. */
export class ParseStage implements Stage {
  readonly unsafeRunsEarly = true;
  private readonly format: LineFormat;
  private readonly field: string | undefined;
  private readonly prefix: string;
  private readonly pool = new BufferPool();
  private readonly scratch = new GrowingBuffer();

  constructor(format: LineFormat, { field, prefix = "" }: ParseSettings) {
    this.format = format;
    this.field = field;
    this.prefix = prefix;
  }

  process(batch: MessageBatch): StageResult {
    const out = new GrowingBuffer(GROWTH * batch.byteLength, this.pool);
    const builder = new BatchBuilder(batch, out);
    const rejections: Rejection[] = [];
    // Without a terminator, a character could span two payloads.
    const isKnownUtf8 = batch.unsafeSlab?.terminator?.[0] === LINE_FEED && isSlabUtf8(batch.unsafeSlab);

    for (let index = 0; index < batch.length; index++) {
      const mark = out.length;
      try {
        if (this.write(batch, index, isKnownUtf8, out)) builder.keep(index);
      } catch (error) {
        out.length = mark;
        rejections.push({
          index,
          error: error instanceof InvalidLine ? this.reject(error, batch.payload(index)) : error,
        });
      }
    }

    const written = out.written();
    const result = builder.finish(written, (index) => withoutUnparsedRows(batch.metadata(index), batch.shared));
    return { ...result, rejected: rejections, unsafeRelease: () => this.pool.release(written) };
  }

  private reject(error: InvalidLine, payload: Uint8Array): Error {
    if (this.field !== undefined) return error.toRejection(`the field "${this.field}"`);

    // Docker and log shippers wrap each line in a JSON object.
    const isWrapped = error.hint === OTHER_LAYOUT && payload[0] === OPEN_BRACE;
    return error.toRejection(
      "the line",
      isWrapped ? "if the line is in a JSON field, name it, as in field: log" : undefined,
    );
  }

  /** Appends the new payload of a message. Returns false for a blank line, which is filtered. */
  private write(batch: MessageBatch, index: number, isKnownUtf8: boolean, out: GrowingBuffer): boolean {
    const slab = batch.unsafeSlab;
    const bytes = slab ? slab.bytes : asBuffer(batch.payload(index));
    const start = slab?.starts[index] ?? 0;
    const end = slab?.ends[index] ?? bytes.length;
    // An empty payload is a tombstone, which must reach the sink.
    if (start === end) return true;

    if (this.field !== undefined) {
      out.put(this.replaceField(this.field, batch, index));
      return true;
    }

    if (!isKnownUtf8 && !isUtf8(bytes.subarray(start, end)))
      throw new InvalidLine("is not UTF-8", "convert the source to UTF-8, for example with iconv");

    if (isBlank(bytes, start, end)) return false;
    if (this.prefix === "") this.format.write(bytes, start, lineEnd(bytes, end), out);
    else out.put(writeJson(this.fieldsOf(bytes.subarray(start, end))));
    return true;
  }

  /** Puts the parsed fields in the place of the one that holds the line. */
  private replaceField(field: string, batch: MessageBatch, index: number): Uint8Array {
    const row = readRow(batch.payload(index));
    const value = row.get(field);
    if (value === undefined) {
      // A delete may have only its key.
      const operation = batch.metadata(index).get(CHANGE_METADATA.operation);
      if (operation === "delete" || operation === "truncate") return batch.payload(index);
      throw new InvalidLine("is missing", "set field to the top-level field that holds the line");
    }
    if (value !== null && typeof value !== "string")
      throw new InvalidLine("is not a string", "set field to the top-level field that holds the line");

    const line = Buffer.from(value ?? "");
    const parsed: JsonObject = isBlank(line, 0, line.length) ? new Map() : this.fieldsOf(line);
    for (const [name, member] of parsed) {
      const existing = name === field ? undefined : row.get(name);
      if (existing === undefined || jsonEquals(existing, member)) continue;

      const label = PLAIN_NAME.test(name) ? `"${name}"` : "a name";
      const hint = `set ${this.prefix && "another "}prefix in the step, as in prefix: log_`;
      throw new InvalidLine(`gives ${label}, which the message already has with another value`, hint);
    }

    return writeJson(new Map([...row].flatMap((member) => (member[0] === field ? [...parsed] : [member]))));
  }

  private fieldsOf(line: Buffer): JsonObject {
    const { scratch } = this;
    scratch.length = 0;
    this.format.write(line, 0, lineEnd(line, line.length), scratch);

    const fields = parseJson(scratch.written()) as JsonObject;
    return this.prefix === "" ? fields : new Map(Array.from(fields, ([name, value]) => [this.prefix + name, value]));
  }
}

function isBlank(bytes: Buffer, start: number, end: number): boolean {
  for (let at = start; at < end; at++) {
    const byte = bytes[at];
    if (byte !== SPACE && byte !== TAB && byte !== CARRIAGE_RETURN && byte !== LINE_FEED) return false;
  }
  return true;
}

/** Returns the end of a line that is not blank, before the break that a CRLF file, a socket or a container runtime leaves. */
function lineEnd(bytes: Buffer, end: number): number {
  const beforeLineFeed = bytes[end - 1] === LINE_FEED ? end - 1 : end;
  return bytes[beforeLineFeed - 1] === CARRIAGE_RETURN ? beforeLineFeed - 1 : beforeLineFeed;
}

function readRow(payload: Uint8Array): JsonObject {
  let row: JsonValue | undefined;
  let cause: unknown;
  try {
    row = parseJson(payload, { duplicateKeys: "reject" });
  } catch (error) {
    if (isLimitError(error)) throw error;
    cause = error;
  }
  if (row !== undefined && isJsonObject(row)) return row;
  throw rejected("parse", "field requires a JSON object", { cause, hint: "to parse the whole payload, omit field" });
}

/**
 * Removes the copies of the row from a change event. They hold the line, so a later step that hides a parsed field would miss
 * its value there. Returns `undefined` if the message has only the batch's shared metadata, and that is unchanged.
 */
function withoutUnparsedRows(metadata: Metadata, shared: Metadata | undefined): Metadata | undefined {
  if (!ChangeStep.isEvent(metadata)) return metadata === shared ? undefined : metadata;
  return mapOldRow(
    ChangeStep.mapRowKeys(metadata, () => undefined),
    () => undefined,
  );
}
