import { codeOf, describeError } from "@mqb/sdk";
import type { ColumnDescription } from "@mqb/sdk/tables";
import { isOpenEnded } from "@mqb/sdk/unstable";
import type { TableInfo } from "../../contract/table.ts";
import { errors } from "../../errors.ts";
import { ColumnMap, UNNAMED_COLUMN } from "../rows/column-map.ts";
import type { TableFields } from "./fields.ts";
import { inferredTypeOf, isInstant } from "./infer.ts";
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
    if (!this.followsChanges) return false;
    if (!managed) return true;

    // The controller adds the columns of a described table itself.
    return managed.isOwned && !(managed.isDescribed && this.fields.source);
  }

  /** A table that follows a change source outlives the route, so the registry has what a later run must know. */
  private get followsChanges(): boolean {
    const { config, mode, isOneTime } = this.setup;
    return this.fields.hasChanges && !isOneTime && mode === "apply" && config.auto_create_table === true;
  }

  /** Whether a later run may continue this one, and so must be able to add columns and widen the inferred ones. */
  private get isLasting(): boolean {
    const { config, context, managed } = this.setup;
    return isOpenEnded(context) && config.auto_create_table === true && config.load_mode == null && !managed;
  }

  /** Continues with the inferred columns of an earlier run. Their types come from the table, because widening is not recorded. */
  async restoreInferred({ columns }: TableInfo): Promise<void> {
    const { database, table } = this.setup;
    if (!(this.followsChanges || this.isLasting) || !(await database.traits(table))?.isMarked) return;

    const { inferred, instants = [], isCreated } = (await new TableRegistry(database).read(table))?.record ?? {};
    if (!inferred) return;
    if (!this.followsChanges) {
      // The table of a mirror is not this route's to alter.
      if (isCreated) return;
      this.state.isCreated = true;
    }

    const map = new ColumnMap(columns, undefined);
    for (const field of inferred) {
      const column = this.fields.isDescribed(field) ? undefined : map.find(field);
      const type = column && inferredTypeOf(column, instants.includes(field));
      if (type) this.state.inferred.set(field, type);
    }
  }

  /** Call it before the DDL that creates these columns. Returns whether the table has a record, and so needs `OWNER_MARK`. */
  async recordColumns(columns: readonly ColumnDescription[], isNewTable: boolean): Promise<boolean> {
    const { config, context, database, table, target } = this.setup;
    const inferred = columns.filter(({ name }) => !this.fields.isDescribed(name) && name !== config.extra_column);
    // A field that was only null so far has no column yet, and a later run must be able to add it.
    const infersTypes = inferred.length > 0 || !this.fields.isFullyDescribed;
    if (!this.followsChanges && !(this.isLasting && infersTypes)) return false;

    const dialect = await database.schemaDialect();
    const names = columns.map(({ name }) => this.fields.columnName(name, dialect) || UNNAMED_COLUMN);
    if (!isNewTable && !(await database.traits(table))?.isMarked) return false;

    try {
      const before = isNewTable ? undefined : (await this.registry.read(table))?.record;
      const instants = inferred.filter(({ type }) => isInstant(type));
      const written = columns.map(({ name }) => [name || UNNAMED_COLUMN, ""] as const);
      await this.registry.update(table, {
        ownColumns: [...new Set([...(before?.ownColumns ?? []), ...names])],
        addedColumns: undefined,
        tracksStreams: isNewTable || before?.tracksStreams,
        inferred: withNames(before?.inferred, inferred),
        instants: withNames(before?.instants, instants),
        isCreated: isNewTable ? this.followsChanges : before?.isCreated,
        ...(this.setup.managed && { columns: [...(before?.columns ?? []), ...written] }),
      });
      return true;
    } catch (error) {
      // The user may have privileges only in the schema of the table.
      if (this.followsChanges || codeOf(error) !== errors.ENVIRONMENT.code) throw error;
      context.log.warn(
        `after a restart, ${target} will reject the values that need a new or wider column, because mqb_tables cannot be written: ${describeError(error)}`,
      );
      return false;
    }
  }

  private get registry(): TableRegistry {
    const { database, pool = database } = this.setup;
    return TableRegistry.forWrites(database, pool);
  }
}

function withNames(names: readonly string[] | undefined, columns: readonly ColumnDescription[]): string[] {
  return [...new Set([...(names ?? []), ...columns.map(({ name }) => name)])];
}
