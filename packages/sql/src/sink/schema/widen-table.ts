import { FieldKind } from "@mqb/json";
import type { MessageBatch } from "@mqb/sdk";
import type { ColumnDescription, ColumnType } from "@mqb/sdk/tables";
import { creationLog } from "@mqb/sdk/unstable";
import type { ColumnInfo, Dialect, TableInfo } from "../../contract.ts";
import { ColumnMap } from "../column-map.ts";
import type { TableDdl } from "./ddl.ts";
import type { TableFields } from "./fields.ts";
import { groupByFields, hasLongerValue, type RecordGroup } from "./infer.ts";
import { ColumnNames } from "./names.ts";
import type { TableOwnership } from "./ownership.ts";
import type { SchemaSetup, SchemaState } from "./setup.ts";

/**
 * Adds columns to an existing table, and gives its columns wider types. A message gets columns for all of its new fields
 * or for none. In the second case it does not affect the table, and fails when it is written.
 */
export class TableWidener {
  private readonly setup: SchemaSetup;
  private readonly state: SchemaState;
  private readonly fields: TableFields;
  private readonly ownership: TableOwnership;

  constructor(setup: SchemaSetup, fields: TableFields, ownership: TableOwnership) {
    this.setup = setup;
    this.state = setup.schemaState;
    this.fields = fields;
    this.ownership = ownership;
  }

  /** Makes the table fit the batch. Call it only if `TableOwnership.mayAlter`. */
  async alter(info: TableInfo, batch: MessageBatch): Promise<void> {
    const ddl = await this.fields.ddl();
    const groups = groupByFields(batch);
    await this.measureStored(ddl, info);
    if (this.setup.config.extra_column == null) await this.addColumns(ddl, info, batch, groups);
    else this.fields.sample(batch, groups, []);
    const map = new ColumnMap(info.columns, undefined);
    for (const name of this.state.isCreated ? this.fields.findOverflows(batch, []) : []) {
      const existing = map.find(name);
      const column = this.fields.columnOf(name);
      if (!existing || existing.portableType === ddl.typeOf(column, []) || info.primaryKey?.includes(existing.name))
        continue;
      await ddl.widenColumn(info.sql, { ...column, name: existing.name });
      this.fields.warnOfText(name);
    }
    for (const name of new Set([...this.fields.describedFields, ...this.state.inferred.keys()])) {
      const existing = map.find(name);
      // A field whose column was just added may also match an older column that differs in case.
      if (existing && (existing.name === name || !this.state.inferred.has(existing.name)))
        await this.widen(ddl, info, existing, this.fields.columnOf(name), batch);
    }
  }

  /** Implements `add_columns`. A field that only a message has gets no column, because its sender chose the name. */
  async addSourceColumns(info: TableInfo, batch: MessageBatch | undefined): Promise<void> {
    const { config, managed } = this.setup;
    if (!config.add_columns || config.extra_column != null || managed) return;
    const listed = [...this.fields.describedFields, ...this.fields.untypedFields];
    const map = new ColumnMap(info.columns, undefined);
    const filled = new Set(listed.map((name) => map.find(name)?.name));
    if (config.add_columns === "auto" && info.columns.some(({ name, generated }) => !generated && !filled.has(name)))
      return;
    const groups = batch
      ? groupByFields(batch).filter(({ fields }) => fields.every((one) => listed.includes(one)))
      : [];
    await this.addColumns(await this.fields.ddl(), info, batch, groups, true);
  }

  private async addColumns(
    ddl: TableDdl,
    info: TableInfo,
    batch: MessageBatch | undefined,
    groups: readonly RecordGroup[],
    isRequested = false,
  ): Promise<void> {
    const { context, target } = this.setup;
    const log = isRequested ? creationLog(context.log) : context.log;
    const names = new ColumnNames(
      ddl.dialect,
      info.columns.map(({ name }) => name),
    );
    const add = async (fields: readonly string[]): Promise<void> => {
      if (fields.length === 0) return;
      const columns = fields.map((name) => this.fields.columnOf(name));
      await this.ownership.recordInferred(columns, false);
      for (const definition of await ddl.addColumns(info.sql, columns, isRequested))
        log.info(`added the column ${definition} to ${target}; it is NULL in existing rows`);
      for (const column of columns) this.fields.remember(column);
    };
    const described = names.unmapped(this.fields.describedFields);
    this.fields.addDescribed(names, described);
    await add(described);
    const valid = groups.filter(({ fields }) => this.fields.admits(names, names.unmapped(fields)));
    this.fields.sample(
      batch,
      valid,
      valid.flatMap(({ fields }) => names.unmapped(fields)),
    );
    try {
      for (const group of valid) {
        const fields = names.unmapped(group.fields);
        if (!this.fields.admits(names, fields)) continue;
        // A field that matched another column at first may need its own now.
        const unsampled = fields.filter((name) => !this.state.samples.has(name));
        if (unsampled.length > 0) this.fields.sample(batch, valid, unsampled);
        try {
          await add(fields);
          names.add(fields);
        } catch (error) {
          if (!ddl.dialect.rejectsColumns?.(error)) throw error;
          this.fields.recordRefusal(fields, error);
        }
      }
    } finally {
      const { samples, inferred } = this.state;
      for (const name of samples.keys()) if (!inferred.has(name)) samples.delete(name);
    }
  }

  /** A wider type must have room for the numbers that an earlier run stored. */
  private async measureStored(ddl: TableDdl, info: TableInfo): Promise<void> {
    const { unmeasured = [], samples } = this.state;
    const names = unmeasured.filter((name) => info.columns.some((column) => column.name === name));
    if (names.length === 0) return;
    const extremes = names.map(ddl.dialect.quote).map((name) => `min(${name}), max(${name})`);
    const [row] = await this.setup.database.execute(`SELECT ${extremes.join(", ")} FROM ${info.sql}`, []);
    for (const [i, value] of row!.entries()) {
      const digits = Buffer.from(String(value ?? 0));
      samples.get(names[i >> 1]!)?.add(FieldKind.number, digits, 0, digits.length);
    }
    this.state.unmeasured = [];
  }

  private async widen(
    ddl: TableDdl,
    info: TableInfo,
    existing: ColumnInfo,
    column: ColumnDescription,
    batch: MessageBatch,
  ): Promise<void> {
    const { context, dialect, target } = this.setup;
    const inferred = this.state.inferred.get(column.name);
    if (!inferred && ddl.dialect.ignoresTypes) return;
    // In a one-time load, another value in a boolean column is more likely a mistake than a new schema.
    if (inferred?.kind === "boolean" && !this.ownership.isRecorded) return;
    if (inferred ? !canWiden(inferred, column.type, dialect) : !this.isOutgrown(existing, column, batch)) return;
    if (!inferred || ddl.typeOf(column, []) !== existing.portableType) {
      // A key of another type would compare differently.
      if (info.primaryKey?.includes(existing.name) && (isText(column.type) || ddl.dialect.ignoresTypes)) return;
      const type = await ddl.widenColumn(info.sql, { ...column, name: existing.name });
      context.log.warn(`changed the column ${existing.name} of ${target} to ${type}, because a value did not fit`);
    }
    this.fields.remember(column);
  }

  /** Whether a migration of the source table has widened this column. */
  private isOutgrown({ neutral }: ColumnInfo, { name, type, native }: ColumnDescription, batch: MessageBatch): boolean {
    if (!this.fields.hasChanges || !neutral || !this.fields.isDescribed(name)) return false;
    if (neutral.kind === "integer" && type.kind === "integer") return type.bits > neutral.bits;
    // A type such as `money` is described as a string without a length, but is not a longer one.
    if (type.kind === "string" && /char|text|^enum|^set/i.test(native?.type ?? "text")) {
      if (neutral.kind === "integer") return true;
      if (neutral.kind !== "string" || neutral.length === undefined) return false;
      // A prepared column may be shorter than the source's on purpose, as MySQL cannot index unlimited text.
      return (type.length ?? Infinity) > neutral.length && hasLongerValue(batch, name, neutral.length);
    }
    if (neutral.kind !== "decimal" || type.kind !== "decimal" || neutral.precision === undefined) return false;
    const [scale, digits] = [type.scale ?? 0, (type.precision ?? 0) - (type.scale ?? 0)];
    return (
      scale >= neutral.scale! &&
      digits >= neutral.precision - neutral.scale! &&
      type.precision! > neutral.precision &&
      type.precision! <= 65
    );
  }
}

/** Whether the database converts stored values from one inferred type to the other without changing them. */
function canWiden(from: ColumnType, to: ColumnType, dialect: Dialect): boolean {
  if (JSON.stringify(from) === JSON.stringify(to)) return false;
  // MySQL has padded the stored fractions and SQLite has trimmed them, so the version 1.10 is no longer the same string.
  if (from.kind === "decimal" && from.scale !== 0 && to.kind === "string" && dialect !== "postgres") return false;
  // The other databases store a boolean as a number.
  if (from.kind === "boolean") return dialect === "postgres" && isText(to);
  if (from.kind === "date") return to.kind === "string";
  return ["integer", "decimal"].includes(from.kind) && (to.kind === "decimal" || isText(to));
}

function isText({ kind }: ColumnType): boolean {
  return kind === "string" || kind === "json";
}
