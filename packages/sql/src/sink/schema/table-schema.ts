import { framingError } from "@mqb/json";
import {
  CHANGE_METADATA,
  type ColumnDescription,
  type ColumnType,
  type MessageBatch,
  type OpenContext,
  type TableDescription,
} from "@mqb/sdk";
import { keyNames, type SqlxConfig } from "../../config.ts";
import type { ColumnInfo, Dialect, SqlDatabase, TableInfo } from "../../contract.ts";
import { creationLog } from "../../creation-log.ts";
import { errors } from "../../errors.ts";
import type { TableName } from "../../table-name.ts";
import { ColumnMap } from "../column-map.ts";
import type { FieldTypes } from "../convert.ts";
import { hasChangeEvents } from "../mirror/writer.ts";
import { appliesChanges, isMirror, writesColumns } from "../mode.ts";
import { TableDdl } from "./ddl.ts";
import { type InferredType, inferFields } from "./infer.ts";

/** What a sink has learned about its table. It survives reconnects. */
export interface SchemaState {
  /** Decided once, so that a table or column that is dropped later is an environment fault. */
  writes?: "columns" | "payload";
  /** This route created the table. */
  isCreated?: boolean;
  /** The inference for each field that was seen. */
  readonly samples: Map<string, InferredType>;
  /** The current types of the columns that were created from `samples`. */
  readonly inferred: Map<string, ColumnType>;
}

export interface SchemaSetup {
  readonly config: SqlxConfig;
  readonly context: Pick<OpenContext, "describeInput" | "log">;
  readonly database: SqlDatabase;
  readonly dialect: Dialect;
  readonly table: TableName;
  readonly target: string;
  readonly schemaState: SchemaState;
}

/** `absent`: no column is known yet, so there is neither a table nor anything to write. */
export type Preparation = "unchanged" | "prepared" | "absent";

/** Creates a sink's table from the input's description or from a sample, and adds and widens its columns. */
export class TableSchema {
  private readonly setup: SchemaSetup;
  private readonly state: SchemaState;
  private source: TableDescription | undefined;
  private isPrepared = false;
  private hasChanges = false;
  private last: Promise<unknown> = Promise.resolve();

  constructor(setup: SchemaSetup) {
    this.setup = setup;
    this.state = setup.schemaState;
  }

  get fieldTypes(): FieldTypes {
    const { source, state } = this;
    const isStrict = this.setup.config.columns === "detect";
    return {
      described: new Map(source?.columns.map(({ name, type }) => [name, type])),
      inferred: new Map(state.inferred),
      untyped: source?.untyped === true,
      rejectsRounding: isStrict || state.isCreated === true || isMirror(this.setup.config),
      isStrict,
    };
  }

  /**
   * Reads the input's description and creates the table if necessary. Only the first successful call has an effect.
   * @param input The first batch, or the description of a source table without rows.
   */
  async prepare(input: MessageBatch | TableDescription): Promise<Preparation> {
    if (this.isPrepared || !writesColumns(this.setup.config)) return "unchanged";
    return await this.serialized(async () => {
      if (this.isPrepared) return "unchanged";
      const { config, database, table, target } = this.setup;
      const batch = "primaryKey" in input ? undefined : input;
      this.source = "primaryKey" in input ? input : await this.describe(input);
      this.hasChanges = this.source?.name !== undefined || (batch !== undefined && hasChangeEvents(batch));
      const info = await database.describe(table);
      if (info) this.state.writes ??= this.writesPayloads(info, batch) ? "payload" : "columns";
      else if (this.state.writes === undefined && config.auto_create_table) await this.create(batch);
      else throw errors.NO_TABLE({ target });
      this.isPrepared = this.state.writes !== undefined;
      return this.isPrepared ? "prepared" : "absent";
    });
  }

  /** Called when a batch has an unknown field or a rejected value. Alters only mirrors and tables that this route created. */
  async evolve(batch: MessageBatch): Promise<void> {
    const { config, database, table } = this.setup;
    if (this.state.writes !== "columns") return;
    const isMirrored = this.hasChanges && appliesChanges(config) && config.auto_create_table;
    await this.serialized(async () => {
      if (this.source && !this.source.untyped) this.source = (await this.describe(batch)) ?? this.source;
      const info = (this.state.isCreated || isMirrored) && (await database.describe(table));
      if (info) await this.alter(info, batch);
    });
  }

  private serialized<T>(work: () => Promise<T>): Promise<T> {
    const result = this.last.then(work);
    this.last = result.catch(() => {});
    return result;
  }

  private async describe(batch: MessageBatch): Promise<TableDescription | undefined> {
    const tables = await this.setup.context.describeInput(batch.metadata(0).get(CHANGE_METADATA.table));
    return tables.length === 1 ? tables[0] : undefined;
  }

  /** With `columns: detect`, a `payload` column takes the whole message unless the input has that field itself. */
  private writesPayloads(info: TableInfo, batch: MessageBatch | undefined): boolean {
    const { config } = this.setup;
    const needsColumns = config.key != null || config.extra_column != null || config.json_strings != null;
    const map = new ColumnMap(info.columns, undefined);
    if (config.columns !== "detect" || isMirror(config) || needsColumns || !map.find("payload")) return false;
    if (map.find("locked_until")) return true;
    const sample = new Map<string, InferredType>();
    if (batch) inferFields(batch, sample, false);
    const fields = [...sample.keys(), ...(this.source?.columns.map(({ name }) => name) ?? [])];
    return !fields.some((name) => name.toLowerCase() === "payload") || !fields.every((name) => map.find(name));
  }

  private async create(batch: MessageBatch | undefined): Promise<void> {
    const { config, context, database, table, target } = this.setup;
    const columns = this.wantedColumns(batch);
    if (columns.length === 0) {
      // A truncate event has no fields, and an absent table has no rows to remove.
      if (!batch || hasOnlyTruncates(batch)) return;
      const framed = batch.length > 0 ? framingError(batch.payload(0)) : undefined;
      const reason = framed?.message ?? "the messages are not JSON objects with at least one field";
      throw errors.DEFINITION({ target, reason });
    }
    const { extra_column: extra } = config;
    if (extra != null && !columns.some(({ name }) => name === extra))
      columns.push({ name: extra, type: { kind: "json" }, nullable: true });
    const primaryKey = this.primaryKey(batch);
    const missing = primaryKey.find((key) => !columns.some(({ name }) => name === key));
    if (missing !== undefined)
      throw errors.DEFINITION({ target, reason: `the messages have no field for the key column ${missing}` });
    const ddl = await this.ddl();
    if (table.schema !== undefined && (await database.createSchema?.(table.schema)))
      creationLog(context.log).info(`created the schema ${table.schema} for ${target}`);
    creationLog(context.log).info(`created the table ${target} ${await ddl.create({ columns, primaryKey })}`);
    for (const column of columns) this.remember(column);
    this.state.writes = "columns";
    this.state.isCreated = true;
  }

  private primaryKey(batch: MessageBatch | undefined): readonly string[] {
    const { config } = this.setup;
    if (config.key != null) return keyNames(config.key);
    // A change log has many rows per key.
    if (this.hasChanges && !appliesChanges(config)) return [];
    if (this.source) return this.source.primaryKey;
    for (let index = 0; batch && this.hasChanges && index < batch.length; index++) {
      const key = batch.metadata(index).get(CHANGE_METADATA.key);
      if (key !== undefined) return Object.keys(JSON.parse(key) as object);
    }
    return [];
  }

  /** The described columns, and a column of an inferred type for each other field. */
  private wantedColumns(batch: MessageBatch | undefined): ColumnDescription[] {
    const { samples } = this.state;
    if (batch) inferFields(batch, samples, this.source?.untyped === true);
    // Delete events omit columns, and the source may relax its constraints later.
    const described = new Map(
      this.source?.columns.map((column) => [column.name, this.hasChanges ? { ...column, nullable: true } : column]),
    );
    const isDescribed = [...samples.keys()].every((name) => described.has(name));
    return [...new Set([...(isDescribed ? [] : samples.keys()), ...described.keys()])].map((name) => {
      if (described.has(name)) return described.get(name)!;
      const { type } = samples.get(name)!;
      // Without a scale, PostgreSQL keeps each number as it was written.
      const native = type.kind === "decimal" ? { system: "postgres", type: "numeric" } : undefined;
      return { name, type, nullable: true, native };
    });
  }

  private async alter(info: TableInfo, batch: MessageBatch): Promise<void> {
    const { config, context, target } = this.setup;
    const { log } = context;
    const ddl = await this.ddl();
    const map = new ColumnMap(info.columns, undefined);
    for (const column of this.wantedColumns(batch)) {
      const existing = map.find(column.name);
      const inferred = this.state.inferred.get(column.name);
      if (!existing) {
        if (config.extra_column != null || info.columns.some(({ name }) => name === column.name)) continue;
        const definition = await ddl.addColumn(info.sql, column);
        log.info(`added the column ${definition} to ${target}; it is NULL in existing rows`);
      } else if (inferred ? !canWiden(inferred, column.type, this.setup.dialect) : !this.isOutgrown(existing, column))
        continue;
      else if (!inferred || ddl.typeOf(column, []) !== existing.portableType) {
        // A key of another type would compare differently.
        if (
          info.primaryKey?.includes(existing.name) &&
          (column.type.kind === "string" || this.setup.dialect === "sqlite")
        )
          continue;
        const type = await ddl.widenColumn(info.sql, { ...column, name: existing.name });
        log.warn(`changed the column ${existing.name} of ${target} to ${type}, because a value did not fit`);
      }
      this.remember(column);
    }
  }

  /** Whether a migration of the mirrored table has widened this column. SQLite does not enforce sizes. */
  private isOutgrown({ neutral }: ColumnInfo, { name, type }: ColumnDescription): boolean {
    if (!this.hasChanges || !neutral || !this.isDescribed(name) || this.setup.dialect === "sqlite") return false;
    if (neutral.kind === "integer" && type.kind === "integer") return type.bits > neutral.bits;
    if (neutral.kind === "string" && type.kind === "string")
      return (type.length ?? Infinity) > (neutral.length ?? Infinity);
    if (neutral.kind !== "decimal" || type.kind !== "decimal" || neutral.precision === undefined) return false;
    const [scale, digits] = [type.scale ?? 0, (type.precision ?? 0) - (type.scale ?? 0)];
    return (
      scale >= neutral.scale! &&
      digits >= neutral.precision - neutral.scale! &&
      type.precision! > neutral.precision &&
      type.precision! <= 65
    );
  }

  private isDescribed(field: string): boolean {
    return this.source?.columns.some(({ name }) => name === field) ?? false;
  }

  private remember({ name, type }: ColumnDescription): void {
    if (this.isDescribed(name)) return;
    this.state.samples.get(name)?.settle();
    this.state.inferred.set(name, type);
  }

  private async ddl(): Promise<TableDdl> {
    const { database, dialect, table, target } = this.setup;
    return new TableDdl(database, await database.schemaDialect(), dialect, table, target);
  }
}

/** Whether the database converts stored values from one inferred type to the other without changing them. */
function canWiden(from: ColumnType, to: ColumnType, dialect: Dialect): boolean {
  if (JSON.stringify(from) === JSON.stringify(to)) return false;
  // MySQL has padded the stored fractions and SQLite has trimmed them, so the version 1.10 is no longer the same string.
  if (from.kind === "decimal" && from.scale !== 0 && to.kind === "string" && dialect !== "postgres") return false;
  return ["integer", "decimal", "date"].includes(from.kind) && (to.kind === "decimal" || to.kind === "string");
}

function hasOnlyTruncates(batch: MessageBatch): boolean {
  for (let index = 0; index < batch.length; index++)
    if (batch.metadata(index).get(CHANGE_METADATA.operation) !== "truncate") return false;
  return true;
}
