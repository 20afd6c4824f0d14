import { isUtf8 } from "node:buffer";
import { asBuffer, type MessageBatch } from "@mqb/core/plugin";
import { type BatchFields, compileBatchFields, FieldKind, type JsonPath, readString } from "@mqb/json";

/**
 * Locates JSON payload fields by path in a single pass. Values are not parsed, so numbers keep every digit. If a key
 * is duplicated, the last occurrence wins.
 */
export class PayloadFields {
  private readonly located: BatchFields | undefined;
  /** Candidate paths of each field. At most one exists in a given payload. */
  private readonly candidates: readonly (readonly number[])[];
  private bytes: Buffer | undefined;

  constructor(fields: readonly (readonly string[])[]) {
    const paths: JsonPath[] = [];
    this.candidates = fields.map((steps) => candidatePaths(steps).map((path) => paths.push(path) - 1));
    this.located = paths.length > 0 ? compileBatchFields(paths) : undefined;
  }

  /** Selects the message that the other methods read. The first call for a batch scans the whole batch. */
  select(batch: MessageBatch, index: number): void {
    const { located } = this;
    this.bytes = undefined;
    if (!located) return;
    located.begin(batch);
    if (located.root(index) === FieldKind.absent) return;
    located.at(index);
    this.bytes = asBuffer(located.bytes);
  }

  /** Kinds and byte ranges of the fields, indexed by `spanIndex`. Undefined if no fields were requested. */
  get spans(): Pick<BatchFields, "kinds" | "starts" | "ends"> | undefined {
    return this.located;
  }

  /** Whether `text` would return a string. */
  has(field: number): boolean {
    const { bytes } = this;
    const at = bytes ? this.spanIndex(field) : -1;
    if (at < 0) return false;
    const { kinds, starts, ends } = this.located!;
    return kinds[at] !== FieldKind.null && isText(bytes!, starts[at]!, ends[at]!);
  }

  /**
   * Returns a string value unescaped, null for a JSON null, and any other value as written. Returns undefined if the
   * field is missing, the payload is not JSON, or the value is not UTF-8.
   */
  text(field: number): string | null | undefined {
    const { bytes } = this;
    if (!bytes) return undefined;
    const { kinds, starts, ends } = this.located!;
    const at = this.spanIndex(field);
    if (at < 0) return undefined;
    const kind = kinds[at];
    if (kind === FieldKind.null) return null;
    const start = starts[at]!;
    const end = ends[at]!;
    if (!isText(bytes, start, end)) return undefined;
    return kind === FieldKind.string ? readString(bytes, start, end) : bytes.toString("utf8", start, end);
  }

  /** Whether the field exists but is not valid UTF-8. */
  isBinary(field: number): boolean {
    const at = this.bytes ? this.spanIndex(field) : -1;
    return at >= 0 && !isText(this.bytes!, this.located!.starts[at]!, this.located!.ends[at]!);
  }

  /** The buffer that `spans` points into. Undefined if the selected payload is not JSON. */
  get json(): Buffer | undefined {
    return this.bytes;
  }

  /** Index of the field in `spans`, or -1 if it is missing. */
  spanIndex(field: number): number {
    const { kinds, base } = this.located!;
    const candidates = this.candidates[field]!;
    for (let i = 0; i < candidates.length; i++) {
      const at = base + candidates[i]!;
      if (kinds[at] !== FieldKind.absent) return at;
    }
    return -1;
  }
}

function isText(bytes: Uint8Array, start: number, end: number): boolean {
  return isAscii(bytes, start, end) || isUtf8(bytes.subarray(start, end));
}

/** For short values this loop is faster than a native call. */
function isAscii(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (bytes[at]! > 0x7f) return false;
  return true;
}

/** A numeric step matches either an object key or an array index. */
function candidatePaths(steps: readonly string[]): JsonPath[] {
  let paths: (string | number)[][] = [[]];
  for (const step of steps) {
    const alternatives = /^\d{1,9}$/.test(step) ? [step, Number(step)] : [step];
    paths = paths.flatMap((path) => alternatives.map((one) => [...path, one]));
  }
  return paths;
}
