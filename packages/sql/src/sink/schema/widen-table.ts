import type { MessageBatch } from "@mqb/sdk";
import type { ColumnDescription } from "@mqb/sdk/tables";
import { creationLog } from "@mqb/sdk/unstable";
import type { ColumnInfo, TableInfo } from "../../contract/table.ts";
import { ColumnMap } from "../rows/column-map.ts";
import type { TableDdl } from "./ddl.ts";
import type { TableFields } from "./fields.ts";
import { groupByFields, hasLongerValue, type RecordGroup } from "./infer.ts";
import { InferredColumns } from "./inferred-columns.ts";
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
    const map = new ColumnMap(info.columns, undefined);
    const groups = this.fields.group(batch, map);
    const addsColumns = this.setup.config.extra_column == null;
    const admitted = addsColumns ? await this.addColumns(ddl, info, batch, groups) : groups;

    for (const name of this.state.isCreated ? this.fields.findOverflows(batch, []) : []) {
      const existing = map.find(name);
      const column = this.fields.columnOf(name, ddl.dialect);
      if (!existing || existing.portableType === ddl.typeOf(column, []) || info.primaryKey?.includes(existing.name))
        continue;
      await ddl.widenColumn(info.sql, { ...column, name: existing.name });
      this.fields.warnOfText(name);
    }
    for (const name of this.setup.dialect.ignoresTypes ? [] : this.fields.describedFields) {
      const existing = map.find(name);
      // A field whose column was just added may also match an older column that differs in case.
      if (existing && (existing.name === name || !this.state.inferred.has(existing.name)))
        await this.followSource(ddl, info, existing, this.fields.columnOf(name, ddl.dialect), batch);
    }

    await new InferredColumns(this.setup, this.fields, ddl, info).widen(batch, admitted);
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
    if (batch && filled.has(undefined)) await this.fields.inferPrefix(batch);

    // If this is the only chance to add columns, a field that is null needs its column now.
    let groups: RecordGroup[] = [];
    if (batch) groups = this.ownership.mayAlter ? this.fields.group(batch, map) : groupByFields(batch);
    groups = groups.filter(({ fields }) => fields.every((field) => listed.includes(field)));
    await this.addColumns(await this.fields.ddl(), info, batch, groups, true);
  }

  /** Returns the groups that have a column for each field. */
  private async addColumns(
    ddl: TableDdl,
    info: TableInfo,
    batch: MessageBatch | undefined,
    groups: readonly RecordGroup[],
    isRequested = false,
  ): Promise<RecordGroup[]> {
    const { context, target } = this.setup;
    const log = isRequested ? creationLog(context.log) : context.log;
    const names = new ColumnNames(
      ddl.dialect,
      info.columns.map(({ name }) => name),
      (field) => this.fields.columnName(field, ddl.dialect),
    );
    const add = async (fields: readonly string[]): Promise<void> => {
      if (fields.length === 0) return;
      const columns = fields.map((name) => this.fields.columnOf(name, ddl.dialect));
      await this.ownership.recordColumns(columns, false);
      const named = this.fields.withColumnNames(columns, ddl.dialect);
      for (const definition of await ddl.addColumns(info.sql, named, isRequested))
        log.info(`added the column ${definition} to ${target}; it is NULL in existing rows`);
      for (const column of columns) this.fields.remember(column);
    };
    const described = names.unmapped(this.fields.describedFields);
    this.fields.addDescribed(names, described);
    await add(described);
    const valid = groups.filter(({ fields }) => this.fields.admits(names, names.unmapped(fields)));
    const admitted: RecordGroup[] = [];
    for (const group of valid) {
      const fields = names.unmapped(group.fields);
      if (!this.fields.admits(names, fields)) continue;

      if (fields.length > 0) this.fields.sample(batch, valid, fields);
      try {
        await add(fields);
        names.add(fields);
        admitted.push(group);
      } catch (error) {
        if (!ddl.dialect.rejectsColumns?.(error)) throw error;
        this.fields.recordRefusal(fields, error);
      }
    }
    return admitted;
  }

  private async followSource(
    ddl: TableDdl,
    info: TableInfo,
    existing: ColumnInfo,
    column: ColumnDescription,
    batch: MessageBatch,
  ): Promise<void> {
    const { context, target } = this.setup;
    if (!this.isOutgrown(existing, column, batch)) return;
    // A key of another type would compare differently.
    if (info.primaryKey?.includes(existing.name) && column.type.kind === "string") return;

    const type = await ddl.widenColumn(info.sql, { ...column, name: existing.name });
    context.log.warn(`changed the column ${existing.name} of ${target} to ${type}, because a value did not fit`);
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
