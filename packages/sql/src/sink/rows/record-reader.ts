import { isUtf8 } from "node:buffer";
import { FieldKind } from "@mqb/json";
import type { MessageBatch } from "@mqb/sdk";
import { isJsonNull } from "@mqb/sdk/tables";
import type { Kind, ValueWriter } from "../../contract/statements.ts";
import type { ColumnInfo } from "../../contract/table.ts";
import { errors, rejected } from "../../errors.ts";
import type { Converter } from "../values/cast.ts";
import { type BatchRecords, writeValue } from "./batch-records.ts";
import { ColumnMap, type Mapping } from "./column-map.ts";
import { converterFor, type FieldTypes, isFullyChecked, jsonStringsOf, tooManyDigits } from "../values/convert.ts";
import { kindAt, Members } from "./members.ts";
import { notAnObject } from "./not-an-object.ts";
import { payloadAt } from "./rows.ts";
import type { Conversion, Conversions } from "../values/unstorable.ts";
import { adaptValue, type Field, JSON_NULL, stringField, type ValueContext } from "../values/values.ts";
import type { Warnings } from "../warnings.ts";

const MAX_UNKNOWN_FIELDS = 10_000;
/** No database allows a longer column name in practice; this bounds the memory used for hostile field names. */
export const MAX_NAME_LENGTH = 256;

export interface RecordSetup {
  readonly columns: readonly ColumnInfo[];
  /** The column that collects fields without a column of their own. */
  readonly extra: string | undefined;
  readonly jsonStrings?: "parse" | "keep" | undefined;
  readonly key?: readonly string[];
  readonly types?: FieldTypes;
  readonly conversions?: Conversions | undefined;
  readonly warnings: Warnings;
}

/** How the values of a field are converted or checked for their column. */
interface Check {
  /** False if the values need neither. */
  readonly isNeeded: boolean;
  readonly field: string;
  readonly convert: Converter | undefined;
  readonly isCoerced: boolean;
  /** The field is JSON, and its column stores text. */
  readonly holdsJsonText: boolean;
  readonly conversion: Conversion | undefined;
}

/** Maps the fields of a JSON object to columns. Holds one record at a time: call `read` again after an `await`. */
export class RecordReader {
  readonly map: ColumnMap;
  private readonly setup: RecordSetup;
  private readonly members = new Members();
  /** Fields that had no column even after a schema reload. */
  private readonly unknownFields = new Set<string>();
  /** By the ordinal of its column, the check of the latest field that was mapped to it. */
  private readonly checks: (Check | undefined)[];
  /** The latest mapping whose fields needed no check. */
  private unchecked: Mapping | undefined;
  /** The latest mapping whose unmapped fields were all in `unknownFields`. */
  private verified: Mapping | undefined;
  private bytes: Buffer = Buffer.alloc(0);
  /** The field that is being checked. */
  private field = "";
  /** Converted values of the current record, by index in `Mapping.columns`. */
  private replacements: Map<number, Field> | undefined;

  constructor(setup: RecordSetup) {
    this.setup = setup;
    this.map = new ColumnMap(setup.columns, setup.extra, setup.types?.untyped);
    this.checks = setup.columns.map(() => undefined);
  }

  /**
   * Reads the payload of a message, or `json` in its place. Throws a permanent error for an invalid record.
   *
   * @param isText The caller has already checked that the bytes are UTF-8.
   */
  read(batch: MessageBatch, index: number, isText: boolean, json?: Buffer): Mapping {
    const mapping = this.parse(batch, index, isText, json);
    this.replacements = undefined;
    if (mapping !== this.unchecked) this.adapt(mapping, batch, index);
    if (mapping.unmapped.length === 0) return mapping;
    if (this.setup.extra !== undefined) this.collectExtra(mapping, batch, index);
    else if (this.omitsKnownFields(mapping)) this.setup.warnings.count("omitted_fields", batch, index);
    return mapping;
  }

  /** Returns a JSON object with the payload's non-null values for these columns, without checking its other values. */
  select(batch: MessageBatch, index: number, columns: readonly string[]): string {
    const mapping = this.parse(batch, index, false);
    const fields = columns.flatMap((name) => {
      const json = this.jsonOf(mapping, name);
      return json === undefined ? [] : `${JSON.stringify(name)}:${json}`;
    });
    return `{${fields.join(",")}}`;
  }

  /** False if a field of the current record needs a column, or a migration may have added one for it. */
  isVerified(mapping: Mapping): boolean {
    const { unmapped } = mapping;
    if (unmapped.length === 0 || mapping === this.verified) return true;

    // Another record with this mapping may have a value for a skipped field.
    if (unmapped.every((member) => this.isUnknown(member))) this.verified = mapping;
    return unmapped.every((member) => this.isSkipped(member) || this.isUnknown(member));
  }

  /** Confirms that the unmapped fields of the current record have no column. Throws if the schema has changed. */
  async verify(mapping: Mapping, verifySchema: () => Promise<void>): Promise<void> {
    const names = mapping.unmapped
      .filter((member) => !this.isSkipped(member) && !this.isUnknown(member))
      .map((member) => this.members.shape.names[member]!.slice(0, MAX_NAME_LENGTH));
    if (names.length > 0) await verifySchema();
    if (names.length > 0 && this.setup.extra === undefined) this.rejectUnknown(names);
    if (this.unknownFields.size > MAX_UNKNOWN_FIELDS) this.unknownFields.clear();
    for (const name of names) this.unknownFields.add(name);
    if (names.length > 0 && this.setup.extra === undefined)
      this.setup.warnings.warn(
        `the table has no column for ${names.slice(0, 20).join(", ")}: such fields are omitted; add the column or set extra_column`,
      );
  }

  /** Passes the values of the current record to `writer`, in the order of `mapping.columns`. */
  write(writer: ValueWriter, { members }: Mapping): void {
    const { starts, ends } = this.members;
    for (const [i, member] of members.entries())
      writeValue(writer, i, this.replacements?.get(i), this.bytes, starts[member]!, ends[member]!);
  }

  /** Adds the current record to `records`, where it outlasts the next `read`. */
  store(records: BatchRecords, position: number, mapping: Mapping): void {
    records.add(position, mapping, this.bytes, this.members, this.replacements);
  }

  /** The JSON text of the current record's value for a column; `undefined` if it is absent or null. */
  jsonOf({ columns, members }: Mapping, column: string): string | undefined {
    const member = members[columns.findIndex(({ name }) => name === column)] ?? -1;
    const json =
      member < 0 ? "null" : this.bytes.toString("utf8", this.members.starts[member], this.members.ends[member]);
    return json === "null" ? undefined : json;
  }

  /** Whether the current record has a value that is known to have no column, and no field that is still to verify. */
  private omitsKnownFields(mapping: Mapping): boolean {
    if (!this.isVerified(mapping)) return false;
    return mapping === this.verified || !mapping.unmapped.every((member) => this.isSkipped(member));
  }

  private isUnknown(member: number): boolean {
    return this.unknownFields.has(this.members.shape.names[member]!.slice(0, MAX_NAME_LENGTH));
  }

  /** Whether an unmapped member of the current record counts as absent. See `FieldTypes.skipsNulls`. */
  private isSkipped(member: number): boolean {
    const { types } = this.setup;
    if (!types?.skipsNulls) return false;

    const { starts, shape } = this.members;
    return kindAt(this.bytes, starts[member]!) === FieldKind.null && !types.described.has(shape.names[member]!);
  }

  private rejectUnknown(names: readonly string[]): void {
    const { types } = this.setup;
    if (types?.rejectFields) throw types.rejectFields(names);
    if (!types?.isStrict) return;
    const fields = names.slice(0, 20);
    // Every message has the fields that the input describes.
    const isDescribed = names.some((name) => types.described.has(name));
    throw isDescribed ? errors.MISSING_COLUMNS({ fields }) : errors.UNKNOWN_FIELDS({ fields });
  }

  private parse(batch: MessageBatch, index: number, isText: boolean, json?: Buffer): Mapping {
    const { bytes, start, end } = json ? { bytes: json, start: 0, end: json.length } : payloadAt(batch, index);
    const isObject = json ? this.members.read(json, start, end) : this.members.readMessage(batch, index);
    if (!isObject) throw notAnObject(bytes.subarray(start, end));
    if (!isText && !isUtf8(bytes.subarray(start, end))) throw errors.NOT_AN_OBJECT({ what: "not UTF-8" });
    this.bytes = bytes;
    return this.map.of(this.members.shape);
  }

  private checkOf(field: string, column: ColumnInfo, ordinal: number): Check {
    const cached = this.checks[ordinal];
    if (cached?.field === field) return cached;

    const { types } = this.setup;
    const convert = types && converterFor(field, column, types);
    const isCoerced = column.coercion !== undefined && !(types && isFullyChecked(field, column, types));
    const source = types?.described.get(field)?.type;
    const conversion = this.setup.conversions?.(column, source);
    const holdsJsonText = source?.kind === "json" && column.neutral?.kind === "string";
    const isNeeded = Boolean(convert || isCoerced || conversion);
    return (this.checks[ordinal] = { isNeeded, field, convert, isCoerced, holdsJsonText, conversion });
  }

  private adapt(mapping: Mapping, batch: MessageBatch, index: number): void {
    const { columns, ordinals, members } = mapping;
    const { names } = this.members.shape;
    let context: ValueContext | undefined;
    for (let i = 0; i < members.length; i++) {
      const member = members[i]!;
      const check = member < 0 ? undefined : this.checkOf(names[member]!, columns[i]!, ordinals[i]!);
      if (!check?.isNeeded) continue;

      context ??= this.contextOf(batch, index);
      this.field = check.field;
      const replacement =
        kindAt(this.bytes, this.members.starts[member]!) === FieldKind.null
          ? replacementOfNull(check, columns[i]!, batch, index)
          : this.replacementOf(member, check, columns[i]!, context);
      if (replacement) (this.replacements ??= new Map()).set(i, replacement);
    }
    if (!context) this.unchecked = mapping;
  }

  /** Returns the replacement for a member that is not null, or `undefined` to keep it. */
  private replacementOf(member: number, check: Check, column: ColumnInfo, context: ValueContext): Field | undefined {
    const { bytes } = this;
    const start = this.members.starts[member]!;
    const end = this.members.ends[member]!;
    const kind = kindAt(bytes, start);
    const storable = check.conversion?.apply(kind, bytes, start, end, context.jsonStrings);
    if (!storable) return adaptField(check, column, kind, bytes, start, end, context);

    this.reportConversion(check.conversion!, column, storable, context);
    if (storable.kind === FieldKind.null) return storable;
    return adaptField(check, column, storable.kind, storable.bytes, 0, storable.bytes.length, context) ?? storable;
  }

  private reportConversion(
    { option, warning }: Conversion,
    { name, notNull }: ColumnInfo,
    { kind }: Field,
    context: ValueContext,
  ): void {
    const isKey = this.setup.key?.includes(name) === true;
    if (kind === FieldKind.null && (notNull || isKey))
      throw rejected(
        `${option}: set_null cannot convert a value for column ${name}, which is NOT NULL or part of the key; use clamp`,
      );
    context.report("converted_values", isKey ? `${warning}, and rows whose keys become equal are merged` : warning);
  }

  private contextOf(batch: MessageBatch, index: number): ValueContext {
    const { warnings, jsonStrings, types } = this.setup;
    return {
      jsonStrings: () => {
        const mode = jsonStrings ?? (types && jsonStringsOf(this.field, types));
        if (mode) return mode;
        const metadata = batch.metadata(index);
        if (metadata.has("mysql.operation")) return "parse";
        return metadata.has("postgres.operation") ? "keep" : undefined;
      },
      decodesHex: true,
      isLenient: types?.isLenient === true,
      isCell: types?.untyped === true,
      report: (loss, message) => warnings.report(loss, message, batch, index),
      rounded: ({ name, coercion }, isUnexpected) => {
        if (types?.isLenient) return warnings.rounded(name, batch, index);
        if (types?.rejectsRounding && coercion?.type === "time")
          throw errors.INEXACT(
            { column: name, reason: `it has more than ${coercion.scale} fractional digits` },
            { hint: "give the column more digits, as in DATETIME(6) or timestamp(6), or round the value in a step" },
          );
        if (types?.rejectsAllRounding || (types?.isStrict && (isUnexpected || types.described.has(this.field))))
          throw tooManyDigits(name);
        warnings.rounded(name, batch, index);
      },
    };
  }

  /** Merges the unmapped fields with the record's own object for the extra column. Throws if they disagree on a key. */
  private collectExtra({ columns, members, unmapped }: Mapping, batch: MessageBatch, position: number): void {
    const { bytes } = this;
    const { starts, ends, shape } = this.members;
    const index = columns.findIndex(({ name }) => name === this.setup.extra);
    const extraMember = members[index]!;
    const fields = new Map<string, string>();
    if (extraMember >= 0 && kindAt(bytes, starts[extraMember]!) !== FieldKind.null) {
      const inner = new Members();
      if (!inner.read(bytes, starts[extraMember]!, ends[extraMember]!)) {
        const message = `fields cannot be collected in extra_column ${columns[index]!.name}: the payload's own value for it is not an object`;
        throw rejected(message, { hint: "rename that field, or choose another extra_column" });
      }
      for (const [i, name] of inner.shape.names.entries())
        fields.set(name, bytes.toString("utf8", inner.starts[i], inner.ends[i]));
    }
    for (const member of unmapped) {
      const name = shape.names[member]!;
      const value = bytes.toString("utf8", starts[member], ends[member]);
      if ((fields.get(name) ?? value) !== value) {
        const message = `the field ${JSON.stringify(name.slice(0, MAX_NAME_LENGTH))} cannot be collected in extra_column ${columns[index]!.name}: the payload's own object for it has another value under that key`;
        throw rejected(message, { hint: "rename or remove that field with an edit step" });
      }
      fields.set(name, value);
    }
    const json = `{${[...fields].map(([name, value]) => `${JSON.stringify(name)}:${value}`).join(",")}}`;
    const collected = Buffer.from(json);
    const conversion = this.setup.conversions?.(columns[index]!);
    const storable = conversion?.apply(FieldKind.object, collected, 0, collected.length, () => undefined);
    if (storable) this.setup.warnings.report("converted_values", conversion!.warning, batch, position);
    (this.replacements ??= new Map()).set(index, storable ?? { kind: FieldKind.object, bytes: collected });
  }
}

/** Returns the replacement for a null that was a JSON `null` in the source. */
function replacementOfNull(
  { field, holdsJsonText }: Check,
  column: ColumnInfo,
  batch: MessageBatch,
  index: number,
): Field | undefined {
  const isJson = column.coercion?.type === "json";
  if (!(isJson || holdsJsonText) || !isJsonNull(batch.metadata(index), field)) return undefined;
  return isJson ? JSON_NULL : stringField("null");
}

/** Returns the replacement for a value that is not null, or `undefined` to keep it. */
function adaptField(
  { convert, isCoerced }: Check,
  column: ColumnInfo,
  kind: Kind,
  bytes: Buffer,
  start: number,
  end: number,
  context: ValueContext,
): Field | undefined {
  const converted = convert?.(kind, bytes, start, end);
  if (converted?.isBlob) return converted;
  if (converted)
    return adaptValue(column, converted.kind, converted.bytes, 0, converted.bytes.length, context) ?? converted;
  return isCoerced ? adaptValue(column, kind, bytes, start, end, context) : undefined;
}
