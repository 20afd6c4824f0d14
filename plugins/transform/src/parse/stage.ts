import { isUtf8 } from "node:buffer";
import { isJsonObject, type JsonObject, type JsonValue, jsonEquals, parseJson, writeJson } from "@mqb/json";
import { asBuffer, type MessageBatch, type Metadata, type Rejection, type Stage, type StageResult } from "@mqb/sdk";
import { CHANGE_METADATA, mapOldRow } from "@mqb/sdk/tables";
import { BatchBuilder, BufferPool, ChangeStep, GrowingBuffer } from "@mqb/sdk/unstable";
import { rejected } from "../errors.ts";
import { InvalidLine, type LineFormat } from "./line-format.ts";
import type { ParseSettings } from "./options.ts";

/** The size of the fields relative to that of their line, to allocate a batch's buffer once. */
const GROWTH = 2;
const REPLACEMENT_CHARACTER = "\uFFFD";
/** Senders choose the keys of logfmt and JSON, so an error quotes only plain ones. */
const PLAIN_NAME = /^[\w.@-]{1,64}$/;

/** Parses each batch into one slab, without creating message objects. */
export class ParseStage implements Stage {
  readonly unsafeRunsEarly = true;
  private readonly format: LineFormat;
  private readonly field: string | undefined;
  private readonly prefix: string;
  private readonly pool = new BufferPool();

  constructor(format: LineFormat, { field, prefix = "" }: ParseSettings) {
    this.format = format;
    this.field = field;
    this.prefix = prefix;
  }

  process(batch: MessageBatch): StageResult {
    const out = new GrowingBuffer(GROWTH * batch.byteLength, this.pool);
    const builder = new BatchBuilder(batch, out);
    const rejections: Rejection[] = [];
    const subject = this.field === undefined ? "the line" : `the field "${this.field}"`;

    for (let index = 0; index < batch.length; index++) {
      try {
        if (this.write(batch, index, out)) builder.keep(index);
      } catch (error) {
        rejections.push({ index, error: error instanceof InvalidLine ? error.toRejection(subject) : error });
      }
    }

    const written = out.written();
    const result = builder.finish(written, (index) => withoutUnparsedRows(batch.metadata(index), batch.shared));
    return { ...result, rejected: rejections, unsafeRelease: () => this.pool.release(written) };
  }

  /** Appends the new payload of a message. Returns false for a blank line, which is filtered. */
  private write(batch: MessageBatch, index: number, out: GrowingBuffer): boolean {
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

    const text = bytes.toString("utf8", start, end);
    if (text.includes(REPLACEMENT_CHARACTER) && !isUtf8(bytes.subarray(start, end)))
      throw new InvalidLine("is not UTF-8", "convert the source to UTF-8, for example with iconv");

    const line = lineOf(text);
    if (line === undefined) return false;
    if (this.prefix === "") out.text(this.format.parse(line));
    else out.put(writeJson(this.fieldsOf(line)));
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

    const line = lineOf(value ?? "");
    const parsed: JsonObject = line === undefined ? new Map() : this.fieldsOf(line);
    for (const [name, member] of parsed) {
      const existing = name === field ? undefined : row.get(name);
      if (existing === undefined || jsonEquals(existing, member)) continue;

      const label = PLAIN_NAME.test(name) ? `"${name}"` : "a name";
      const hint = `set ${this.prefix && "another "}prefix in the step, as in prefix: log_`;
      throw new InvalidLine(`gives ${label}, which the message already has with another value`, hint);
    }

    return writeJson(new Map([...row].flatMap((member) => (member[0] === field ? [...parsed] : [member]))));
  }

  private fieldsOf(line: string): JsonObject {
    const fields = parseJson(Buffer.from(this.format.parse(line))) as JsonObject;
    return this.prefix === "" ? fields : new Map(Array.from(fields, ([name, value]) => [this.prefix + name, value]));
  }
}

/** Removes the line break that a CRLF file, a socket or a container runtime leaves. Returns `undefined` for a blank line. */
function lineOf(text: string): string | undefined {
  if (text.trim() === "") return undefined;

  let end = text.length;
  if (text[end - 1] === "\n") end--;
  if (text[end - 1] === "\r") end--;
  return text.slice(0, end);
}

function readRow(payload: Uint8Array): JsonObject {
  let row: JsonValue | undefined;
  let cause: unknown;
  try {
    row = parseJson(payload, { duplicateKeys: "reject" });
  } catch (error) {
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
