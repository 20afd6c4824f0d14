import { FieldKind } from "@mqb/json";
import { GrowingBuffer } from "@mqb/sdk/unstable";
import {
  type BeforeCommit,
  type Bound,
  type BulkWriter,
  copyVerbatim,
  type Duplicates,
  type Encoder,
  isInteger,
  type Kind,
} from "@mqb/sql/unstable";
import { type Conversion, quoteElement } from "../convert.ts";
import { JsonArray, type JsonType } from "./json-array.ts";

const TAB = 0x09;
const LINE_FEED = 0x0a;
const QUOTE = 0x22;
const COMMA = 0x2c;
const OPEN_ARRAY = 0x5b;
const BACKSLASH = 0x5c;
const CLOSE_ARRAY = 0x5d;
/** The escape letters that have the same meaning in JSON and in COPY. */
const SHARED_ESCAPES = [...Buffer.from("\\tnr")];
const COPY_ESCAPES: Readonly<Record<string, string>> = { "\\": "\\\\", "\t": "\\t", "\n": "\\n", "\r": "\\r" };

/** One statement that takes rows as text. */
export interface TextStatement {
  /** COPY lines, or one array per column whose elements are each followed by a comma. */
  readonly form: "lines" | "arrays";
  readonly encoders: readonly Encoder[];
  readonly conversions: readonly Conversion[];
  /** For `arrays`: set for each column whose array is a `JsonArray` instead, and whose encoder changes no value. */
  readonly jsonTypes?: readonly (JsonType | undefined)[];
  run(texts: readonly Buffer[], signal: AbortSignal, rows: number, beforeCommit?: BeforeCommit): Promise<Duplicates>;
}

/** Writes rows in the server's text format. Fields whose JSON is already in that format are copied without encoding. */
export class TextRows implements BulkWriter {
  private readonly statement: TextStatement;
  private readonly isLines: boolean;
  private readonly texts: GrowingBuffer[];
  private readonly jsonArrays: readonly (JsonArray | undefined)[];
  private failure: unknown;
  private rows = 0;

  constructor(statement: TextStatement) {
    this.statement = statement;
    this.isLines = statement.form === "lines";
    this.texts = this.isLines ? [new GrowingBuffer()] : statement.encoders.map(() => new GrowingBuffer());
    this.jsonArrays = statement.encoders.map((_, value) => jsonArrayFor(statement, value));
  }

  field(value: number, kind: Kind, bytes: Buffer, start: number, end: number): void {
    const { isLines, statement } = this;
    const json = this.jsonArrays[value];
    if (json) {
      json.add(bytes, start, end);
      if (value === 0) this.rows++;
      return;
    }
    if (isVerbatim(statement.conversions[value]!, kind, bytes, start, end)) {
      // An element keeps its quotes.
      const quote = isLines && kind === FieldKind.string ? 1 : 0;
      const text = this.textOf(value);
      if ((isLines ? copyEscaped : copyVerbatim)(text, bytes, start + quote, end - quote)) {
        text.byte(this.delimiterAfter(value));
        if (value === 0) this.rows++;
        return;
      }
    }
    try {
      this.bound(value, statement.encoders[value]!(kind, bytes, start, end));
    } catch (error) {
      this.failure ??= error;
    }
  }

  bound(value: number, bound: Bound): void {
    const text = bound as string | null | undefined;
    if (value === 0) this.rows++;
    const json = this.jsonArrays[value];
    if (json) {
      json.addText(text);
      return;
    }

    this.textOf(value).text(this.isLines ? copyField(text) : element(text));
    this.textOf(value).byte(this.delimiterAfter(value));
  }

  async execute(signal: AbortSignal, beforeCommit?: BeforeCommit): Promise<Duplicates> {
    if (this.failure !== undefined) throw this.failure;
    const texts = this.texts.map((text, value) => (this.jsonArrays[value] ?? text).written());
    return await this.statement.run(texts, signal, this.rows, beforeCommit);
  }

  private textOf(value: number): GrowingBuffer {
    return this.texts[this.isLines ? 0 : value]!;
  }

  private delimiterAfter(value: number): number {
    if (!this.isLines) return COMMA;
    return value === this.statement.encoders.length - 1 ? LINE_FEED : TAB;
  }
}

export type RunRecords = (json: Buffer, signal: AbortSignal, beforeCommit?: BeforeCommit) => Promise<void>;

/** Also takes whole records, which it passes to another statement as one JSON array. */
export class RecordRows extends TextRows {
  private readonly records = new GrowingBuffer();
  private readonly runRecords: RunRecords;

  constructor(statement: TextStatement, runRecords: RunRecords) {
    super(statement);
    this.runRecords = runRecords;
  }

  record(bytes: Buffer, start: number, end: number): void {
    const { records } = this;
    records.byte(records.length === 0 ? OPEN_ARRAY : COMMA);
    records.copy(bytes, start, end);
  }

  override async execute(signal: AbortSignal, beforeCommit?: BeforeCommit): Promise<Duplicates> {
    if (this.records.length === 0) return await super.execute(signal, beforeCommit);
    this.records.byte(CLOSE_ARRAY);
    await this.runRecords(this.records.written(), signal, beforeCommit);
  }
}

/** Returns encoded rows in the form `arrays`. Joining strings is several times faster than appending each to a buffer. */
export function columnArrays(statement: TextStatement, rows: readonly (readonly Bound[])[]): Buffer[] {
  return statement.encoders.map((_, value) => {
    const json = jsonArrayFor(statement, value);
    if (json) {
      for (const row of rows) json.addText(row[value] as string | null | undefined);
      return json.written();
    }

    const elements = rows.map((row) => element(row[value] as string | null | undefined));
    return Buffer.from(`${elements.join(",")},`);
  });
}

function jsonArrayFor({ jsonTypes }: TextStatement, value: number): JsonArray | undefined {
  const type = jsonTypes?.[value];
  return type && new JsonArray(type);
}

/** Like `copyVerbatim` for a COPY field, but also accepts the common escapes: COPY has them too, or needs none. */
function copyEscaped(out: GrowingBuffer, from: Buffer, start: number, end: number): boolean {
  const bytes = out.reserve(end - start);
  let { length } = out;
  for (let at = start; at < end; at++) {
    let byte = from[at]!;
    if (byte === BACKSLASH) {
      byte = from[++at]!;
      if (SHARED_ESCAPES.includes(byte)) bytes[length++] = BACKSLASH;
      else if (byte !== QUOTE) return false;
    }
    bytes[length++] = byte;
  }
  out.length = length;
  return true;
}

function isVerbatim(reading: Conversion, kind: Kind, bytes: Buffer, start: number, end: number): boolean {
  if (reading === "encoded" || kind === FieldKind.object || kind === FieldKind.array) return false;
  return reading === "plain" || kind !== FieldKind.number || isInteger(bytes, start, end);
}

function copyField(text: string | null | undefined): string {
  return text == null ? "\\N" : text.replace(/[\\\t\n\r]/g, (char) => COPY_ESCAPES[char]!);
}

function element(text: string | null | undefined): string {
  return text == null ? "NULL" : quoteElement(text);
}
