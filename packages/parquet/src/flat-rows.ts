import { isUtf8 } from "node:buffer";
import { type BatchFields, compileBatchFields, FieldKind } from "@mqb/json";
import { asBuffer, type MessageBatch } from "@mqb/sdk";
import { Cell } from "./cell.ts";
import { LeafField, type Owner, type StructField } from "./field.ts";
import { MAX_CELLS } from "./lines.ts";
import { memberOrigin, type Origin } from "./scalar.ts";
import type { Shape } from "./shape.ts";

const SPACE = 0x20;

interface Column<Target> {
  /** The index of its path in the finder. */
  readonly field: number;
  readonly target: Target;
  readonly origin: Origin;
}

/**
 * Adds the usual row to a schema without parsing it: one that has only known keys and scalar values, which fit the fixed
 * columns as they are. It is valid until the schema fixes its pending fields.
 */
export class FlatRows {
  readonly origin: Origin;
  /** The number of columns that the schema had. */
  readonly width: number;
  private readonly owner: Owner;
  private readonly finder: BatchFields;
  /** The bytes of each key with its quotes and colon. */
  private readonly keyLengths: readonly number[];
  private readonly fixed: Column<LeafField>[] = [];
  private readonly pending: Column<Shape>[] = [];
  private readonly cell = new Cell();
  /** The range of a batch's buffer that is known to be valid Unicode. */
  private checked: { readonly batch: MessageBatch; readonly start: number; readonly end: number } | undefined;

  /**
   * @param names The columns that a row may have.
   * @param ignored Other keys that it may have, and that are not stored.
   */
  constructor(root: StructField, owner: Owner, origin: Origin, names: readonly string[], ignored: readonly string[]) {
    this.origin = origin;
    this.width = root.width;
    this.owner = owner;

    const keys = [...ignored];
    for (const name of names) {
      const column = { field: keys.length, origin: memberOrigin(origin, name) };
      const field = root.fields.get(name);
      const shape = root.pending.get(name);
      if (field instanceof LeafField) this.fixed.push({ ...column, target: field });
      else if (shape) this.pending.push({ ...column, target: shape });
      else continue;
      keys.push(name);
    }
    this.finder = compileBatchFields(keys.map((key) => [key]));
    this.keyLengths = keys.map((key) => Buffer.byteLength(`${JSON.stringify(key)}:`));
  }

  /** Returns `false`, and changes nothing, for any other row. */
  add(batch: MessageBatch, index: number): boolean {
    const { finder, cell } = this;
    if (finder.width === 0 || finder.width * batch.length > MAX_CELLS) return false;
    if (finder.select(batch, index) !== FieldKind.object || !this.hasOnlyKnownScalars()) return false;
    if (!this.isUnicode(batch, index)) return false;

    for (const { field, target, origin } of this.fixed)
      if (cell.select(finder, field) && !target.fits(cell, origin)) return false;

    for (const { field, target, origin } of this.pending) {
      if (!cell.select(finder, field)) continue;
      target.addCell(cell, origin);
      this.owner.version++;
    }
    return true;
  }

  /** The finder skips unknown and repeated keys. A row has none if the members that it found add up to the whole payload. */
  private hasOnlyKnownScalars(): boolean {
    const { finder, keyLengths } = this;
    const { bytes } = finder;
    let length = "{".length;
    for (let field = 0; field < finder.width; field++) {
      const kind = finder.kind(field);
      if (kind === FieldKind.absent) continue;
      if (kind === FieldKind.object || kind === FieldKind.array) return false;

      // Python and PostgreSQL write a space after each colon and comma.
      let start = finder.start(field);
      if (bytes[start - 1] === SPACE) start--;
      start -= keyLengths[field]!;
      if (bytes[start - 1] === SPACE) start--;
      length += finder.end(field) - start + ",".length;
    }
    return length === finder.payloadEnd - finder.payloadStart;
  }

  /** Checks all payloads of a shared buffer at once, and single ones only if that fails. */
  private isUnicode(batch: MessageBatch, index: number): boolean {
    if (this.checked?.batch !== batch) {
      const slab = batch.unsafeSlab;
      const start = slab?.starts[0] ?? 0;
      const end = slab?.ends[batch.length - 1] ?? 0;
      const isValid = slab !== undefined && isPlainUnicode(slab.bytes.subarray(start, end));
      this.checked = { batch, start, end: isValid ? end : start };
    }

    const { payloadStart, payloadEnd } = this.finder;
    const isChecked = payloadStart >= this.checked.start && payloadEnd <= this.checked.end;
    return isChecked || isPlainUnicode(asBuffer(batch.payload(index)));
  }
}

/** Whether it is UTF-8 without an escape that could be a lone surrogate. */
function isPlainUnicode(json: Buffer): boolean {
  return isUtf8(json) && !json.includes("\\ud") && !json.includes("\\uD");
}
