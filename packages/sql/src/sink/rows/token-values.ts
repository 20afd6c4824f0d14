import { isUtf8 } from "node:buffer";
import type { MessageBatch } from "@mqb/core/plugin";
import { type BatchFields, compileBatchFields, depthError, dottedPath, FieldKind, framingError } from "@mqb/json";
import { isJsonNull } from "@mqb/sdk/tables";
import { isSlabUtf8 } from "@mqb/sdk/unstable";
import type { Bound, Encoder, Kind, PreparedInsert, ValueWriter } from "../../contract/statements.ts";
import type { Coercion, ColumnInfo } from "../../contract/table.ts";
import { errors, rejected } from "../../errors.ts";
import type { Statement } from "../../statement/parse.ts";
import { spellingCheck } from "../bound-fields.ts";
import { type Encoded, EncodedRow, encodeEach, positionsOf, type RowBuilder, rowsFor } from "./rows.ts";
import { type Conversion, type Conversions, convertValue } from "../values/unstorable.ts";
import {
  adaptValue,
  type Field,
  JSON_NULL,
  stringField,
  textOf,
  type ValueContext,
  wellFormed,
} from "../values/values.ts";
import type { Warnings } from "../warnings.ts";

interface Binding {
  readonly encoders: readonly Encoder[];
  readonly coercions?: readonly (Coercion | undefined)[];
  text(value: number, text: string): Bound;
}

/** Binds the tokens of an `insert_query`. */
export function templateRows(insert: PreparedInsert, values: TokenValues): RowBuilder {
  return {
    build(batch) {
      const asRows = () => rowsFor(insert, values.encode(batch));
      const writer = insert.bulk?.();
      if (!writer) return asRows();
      const isText = isSlabUtf8(batch.unsafeSlab);
      try {
        for (let i = 0; i < batch.length; i++) values.write(batch, i, isText, writer);
      } catch {
        // Row by row, only the invalid message fails.
        return asRows();
      }
      return { groups: [{ writer, positions: positionsOf(batch), asRows }], failed: new Map() };
    },
  };
}

/** Extracts the token values of one statement in one pass over a payload. */
export class TokenValues {
  private readonly statement: Statement;
  private readonly warnings: Warnings | undefined;
  /** For each token, the column that would coerce its value, if known. */
  private readonly coerced: readonly (ColumnInfo | undefined)[];
  private readonly conversions: readonly (Conversion | undefined)[];
  private readonly isLenient: boolean;
  private readonly binding: Binding;
  /** The tokens that must have a value, because a NULL key never conflicts. */
  private readonly keyTokens: readonly number[];
  private readonly fields: BatchFields;
  /** The field index of each token, or -1 for a metadata token. */
  private readonly fieldIndexes: readonly number[];
  /** By field index. Empty unless the statement stores its values. */
  private readonly spellingChecks: readonly ((payload: Uint8Array) => void)[];
  private readonly encoded = new EncodedRow();

  /** Pass `warnings` if the statement stores its values. In a read-only lookup, NULL simply matches no row. */
  constructor(
    statement: Statement,
    binding: Binding,
    warnings: Warnings | undefined,
    columns: readonly (ColumnInfo | undefined)[] = [],
    keyTokens: readonly number[] = [],
    conversions?: Conversions,
    isLenient = false,
  ) {
    this.isLenient = isLenient;
    this.conversions = columns.map((column) => column && conversions?.(column));
    this.keyTokens = keyTokens;
    this.coerced = statement.tokens.map((name, i) => {
      const column = columns[i] ?? { name, type: "", generated: false, coercion: binding.coercions?.[i] };
      // A string token for a JSON column is JSON text on every database.
      if (column.coercion?.type === "json") return { ...column, coercion: { ...column.coercion, strings: "parse" } };
      return column.coercion && column;
    });
    this.statement = statement;
    this.warnings = warnings;
    this.binding = binding;
    const paths: (readonly string[])[] = [];
    this.fieldIndexes = statement.sources.map((source) =>
      source.from === "payload" ? paths.push(source.path) - 1 : -1,
    );
    this.fields = compileBatchFields(paths.map(dottedPath));
    this.spellingChecks = warnings ? paths.map((path) => spellingCheck(path, statement)) : [];
  }

  /** Encodes one row per valid message. */
  encode(batch: MessageBatch): Encoded {
    const isText = isSlabUtf8(batch.unsafeSlab);
    return encodeEach(positionsOf(batch), (position) => {
      const row = this.encoded.begin(this.binding.encoders);
      this.write(batch, position, isText, this.encoded);
      return row;
    });
  }

  /** Passes one value per token to `writer`; a missing value is NULL. Throws a permanent error for an invalid payload. */
  write(batch: MessageBatch, index: number, isText: boolean, writer: ValueWriter): void {
    const { sources, tokens } = this.statement;
    const isJson = this.fields.width > 0 && this.fields.select(batch, index) !== FieldKind.absent;
    if (isJson && !isText && !isUtf8(batch.payload(index))) throw errors.NOT_AN_OBJECT({ what: "not UTF-8" });
    for (const i of this.keyTokens) {
      const source = sources[i]!;
      const isSet =
        source.from === "metadata" ? batch.metadata(index).has(source.key) : this.fields.hasText(this.fieldIndexes[i]!);
      if (isSet) continue;
      const message = `the message has no value for the key ${tokens[i]}, so a replay would insert it again`;
      throw rejected(message);
    }
    for (let i = 0; i < sources.length; i++) {
      const source = sources[i]!;
      const text = source.from === "metadata" ? batch.metadata(index).get(source.key) : undefined;
      if (text !== undefined) writer.bound(i, this.encodeText(batch, index, i, wellFormed(text)));
      else if (source.from === "metadata" || !this.writeField(batch, index, i, writer)) {
        this.warnings?.warn(`a message has no value for ${tokens[i]}; NULL is bound instead`);
        this.warnings?.count("missing_values", batch, index);
        writer.bound(i, null);
      }
    }
  }

  private encodeText(batch: MessageBatch, index: number, token: number, text: string): Bound {
    const conversion = this.conversions[token];
    const storable = conversion ? convertValue(conversion, text, true) : text;
    if (storable !== text) this.warnings?.report("converted_values", conversion!.warning, batch, index);
    if (typeof storable !== "string") return null;

    const column = this.coerced[token];
    if (!column || column.coercion?.type === "json") return this.binding.text(token, storable);

    const { kind, bytes } = stringField(storable);
    const adapted = adaptValue(column, kind, bytes, 0, bytes.length, this.contextOf(batch, index));
    return this.binding.text(token, adapted ? textOf(adapted.kind, adapted.bytes, 0, adapted.bytes.length) : storable);
  }

  private contextOf(batch: MessageBatch, index: number): ValueContext {
    return {
      jsonStrings: () => undefined,
      decodesHex: false,
      isLenient: this.isLenient,
      report: (loss, message) => this.warnings?.report(loss, message, batch, index),
      rounded: ({ name }) => this.warnings?.rounded(name, batch, index),
    };
  }

  /** Returns false if the payload lacks the field. */
  private writeField(batch: MessageBatch, index: number, token: number, writer: ValueWriter): boolean {
    const { fields } = this;
    if (fields.root(index) === FieldKind.absent && this.warnings) {
      this.warnings.warn("messages whose payload is not JSON are rejected, because the statement binds payload fields");
      const payload = batch.payload(index);
      throw framingError(payload) ?? depthError(payload) ?? errors.NOT_AN_OBJECT({ what: "not JSON" });
    }
    const field = this.fieldIndexes[token]!;
    if (fields.kind(field) === FieldKind.absent) {
      this.spellingChecks[field]?.(batch.payload(index));
      return false;
    }
    let kind = fields.kind(field) as Kind;
    let { bytes } = fields;
    let start = fields.start(field);
    let end = fields.end(field);
    const conversion = this.conversions[token];
    const storable = conversion?.apply(kind, bytes, start, end, () => "parse");
    if (storable) {
      this.warnings?.report("converted_values", conversion!.warning, batch, index);
      ({ kind, bytes } = storable);
      start = 0;
      end = bytes.length;
    }
    const column = this.coerced[token];
    const adapted =
      kind === FieldKind.null
        ? this.adaptNull(batch, index, token)
        : column && adaptValue(column, kind, bytes, start, end, this.contextOf(batch, index));
    if (adapted) writer.field(token, adapted.kind, adapted.bytes, 0, adapted.bytes.length);
    else if (kind === FieldKind.null) writer.bound(token, null);
    else writer.field(token, kind, bytes, start, end);
    return true;
  }

  /** Keeps a `null` that the source reported as a JSON value, if the token is known to fill a JSON column. */
  private adaptNull(batch: MessageBatch, index: number, token: number): Field | undefined {
    const source = this.statement.sources[token]!;
    if (!this.warnings || source.from !== "payload" || source.path.length !== 1) return undefined;
    if (!isJsonNull(batch.metadata(index), source.path[0]!)) return undefined;
    if (this.coerced[token]?.coercion?.type === "json") return JSON_NULL;
    const message = `the JSON value null is bound as SQL NULL for ${this.statement.tokens[token]}; use columns: auto and a JSON column to keep it`;
    this.warnings.report("coerced_values", message, batch, index);
    return undefined;
  }
}
