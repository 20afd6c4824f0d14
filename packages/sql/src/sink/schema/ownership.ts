import { type ColumnDescription, InferredType } from "@mqb/sdk/tables";
import type { TableInfo } from "../../contract.ts";
import { UNNAMED_COLUMN } from "../column-map.ts";
import type { TableFields } from "./fields.ts";
import { inferredTypeOf } from "./infer.ts";
import { TableRegistry } from "./registry.ts";
import type { SchemaSetup, SchemaState } from "./setup.ts";

/**
 * Decides whether the sink may create and alter its table. mqb alters only what it created: a table of this run, or one
 * that `mqb_tables` records as its own. In a managed table, the controller has the last word.
 */
export class TableOwnership {
  private readonly setup: SchemaSetup;
  private readonly state: SchemaState;
  private readonly fields: TableFields;

  constructor(setup: SchemaSetup, fields: TableFields) {
    this.setup = setup;
    this.state = setup.schemaState;
    this.fields = fields;
  }

  get mayCreate(): boolean {
    const { config, managed } = this.setup;
    return this.state.writes === undefined && config.auto_create_table === true && (managed?.isNew ?? true);
  }

  get mayAlter(): boolean {
    const { managed } = this.setup;
    if (this.state.isCreated) return true;
    if (!this.isRecorded) return false;
    if (!managed) return true;

    // The controller adds the columns of a described table itself.
    return managed.isOwned && !(managed.isDescribed && this.fields.source);
  }

  /** A table that follows a change source outlives the route, so the registry has what a later run must know. */
  get isRecorded(): boolean {
    const { config, mode, isOneTime } = this.setup;
    return this.fields.hasChanges && !isOneTime && mode === "apply" && config.auto_create_table === true;
  }

  /** Takes the types from the table, because the record is written before a column is created or widened. */
  async restoreInferred({ columns }: TableInfo): Promise<void> {
    const { database, table } = this.setup;
    if (!(await database.traits(table))?.isMarked) return;
    const { inferred = [] } = (await new TableRegistry(database).read(table))?.record ?? {};
    for (const column of columns) {
      const type = inferred.includes(column.name) && !this.fields.isDescribed(column.name) && inferredTypeOf(column);
      if (!type) continue;
      this.state.inferred.set(column.name, type);
      this.state.samples.set(column.name, InferredType.of(type, "text"));
      if (type.kind === "integer" || type.kind === "decimal") (this.state.unmeasured ??= []).push(column.name);
    }
  }

  /** Call it before the DDL. */
  async recordInferred(columns: readonly ColumnDescription[], isNewTable: boolean): Promise<void> {
    const { database, table } = this.setup;
    const added = columns.map(({ name }) => name).filter((name) => !this.fields.isDescribed(name));
    if (!this.isRecorded || (!isNewTable && !(await database.traits(table))?.isMarked)) return;
    const inferred = isNewTable ? added : [...this.state.inferred.keys(), ...added];
    const before = isNewTable ? [] : ((await this.registry.read(table))?.record.columns ?? []);
    const written = [...before, ...columns.map(({ name }) => [name || UNNAMED_COLUMN, ""] as const)];
    await this.registry.update(table, {
      inferred,
      ...(isNewTable && { isCreated: true }),
      ...(this.setup.managed && { columns: written }),
    });
  }

  private get registry(): TableRegistry {
    const { database, pool = database } = this.setup;
    return TableRegistry.forWrites(database, pool);
  }
}
