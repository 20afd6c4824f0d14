import { FieldKind } from "@mqb/json";
import { GrowingBuffer } from "@mqb/sdk/unstable";
import {
  type Bound,
  type BulkWriter,
  copyVerbatim,
  type Duplicates,
  type Encoder,
  isInteger,
  type Kind,
  type StatementPieces,
} from "@mqb/sql/unstable";
import type { Kind as ColumnKind } from "../convert.ts";

const APOSTROPHE = 0x27;
const NINE = 0x39;
/** No encoder changes a number of up to this length. */
const MAX_DIGITS = 20;

/** A statement whose VALUES tuple is repeated for each row. */
export interface LiteralStatement {
  /** The text before each value of the tuple, and after the last one. */
  readonly around: readonly string[];
  readonly encoders: readonly Encoder[];
  readonly kinds: readonly (ColumnKind | "token")[];
  run(tuples: readonly string[], signal: AbortSignal): Promise<Duplicates>;
}

/** Returns the text around the values of a tuple, or `undefined` unless each value occurs once, in order. */
export function fragmentsAround(row: StatementPieces, values: number): string[] | undefined {
  const around = [""];
  for (const piece of row) {
    if (typeof piece === "string") around[around.length - 1] += piece;
    else if (piece === around.length - 1) around.push("");
    else return undefined;
  }
  return values > 0 && around.length === values + 1 ? around : undefined;
}

/** Writes tuples of literals. Fields that their encoder would not change are copied without encoding. */
export class LiteralRows implements BulkWriter {
  private readonly statement: LiteralStatement;
  private readonly out = new GrowingBuffer();
  private readonly tuples: string[] = [];
  private failure: unknown;

  constructor(statement: LiteralStatement) {
    this.statement = statement;
    this.out.text(statement.around[0]!);
  }

  field(value: number, kind: Kind, bytes: Buffer, start: number, end: number): void {
    try {
      if (this.copy(value, kind, bytes, start, end)) this.endValue(value);
      else this.bound(value, this.statement.encoders[value]!(kind, bytes, start, end));
    } catch (error) {
      this.failure ??= error;
    }
  }

  bound(value: number, bound: Bound): void {
    this.out.text((bound as string | null | undefined) ?? "NULL");
    this.endValue(value);
  }

  async execute(signal: AbortSignal): Promise<Duplicates> {
    if (this.failure !== undefined) throw this.failure;
    return await this.statement.run(this.tuples, signal);
  }

  private copy(value: number, kind: Kind, bytes: Buffer, start: number, end: number): boolean {
    const columnKind = this.statement.kinds[value];
    if (kind === FieldKind.string)
      return (columnKind === "other" || columnKind === "token") && this.quote(bytes, start + 1, end - 1);
    if (kind !== FieldKind.number || end - start > MAX_DIGITS) return false;
    // The encoder adjusts the largest FLOAT.
    if (columnKind === "real" && hasExponent(bytes, start, end)) return false;
    if (columnKind === "other" || columnKind === "real") return this.quote(bytes, start, end);
    return (
      (columnKind === "token" || (columnKind === "integer" && isInteger(bytes, start, end))) &&
      copyVerbatim(this.out, bytes, start, end)
    );
  }

  private quote(bytes: Buffer, start: number, end: number): boolean {
    const { out } = this;
    out.byte(APOSTROPHE);
    const isSafe = copyVerbatim(out, bytes, start, end, APOSTROPHE);
    if (isSafe) out.byte(APOSTROPHE);
    else out.length -= 1;
    return isSafe;
  }

  private endValue(value: number): void {
    const { out } = this;
    const { around } = this.statement;
    out.text(around[value + 1]!);
    if (value + 2 < around.length) return;
    this.tuples.push(out.bytes.toString("utf8", 0, out.length));
    out.length = 0;
    out.text(around[0]!);
  }
}

function hasExponent(bytes: Buffer, start: number, end: number): boolean {
  for (let i = start; i < end; i++) if (bytes[i]! > NINE) return true;
  return false;
}
