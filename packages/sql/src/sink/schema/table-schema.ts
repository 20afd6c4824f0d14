import { hash } from "node:crypto";
import { FieldKind } from "@mqb/json";
import { describeError, errors as commonErrors, type MessageBatch, Mutex, type OpenContext } from "@mqb/sdk";
import {
  CHANGE_METADATA,
  type ChangeMode,
  type ColumnDescription,
  type ColumnType,
  InferredType,
  readChangeEvent,
  type TableDescription,
} from "@mqb/sdk/tables";
import { creationLog } from "@mqb/sdk/unstable";
import { keyNames, type SqlxConfig } from "../../config.ts";
import type { ColumnInfo, Dialect, SqlDatabase, TableInfo } from "../../contract.ts";
import { changeMetadata, copyLinesOf } from "../../copy-pipe.ts";
import { errors } from "../../errors.ts";
import type { TableName } from "../../table-name.ts";
import { ColumnMap, UNNAMED_COLUMN } from "../column-map.ts";
import type { FieldTypes } from "../convert.ts";
import { keyMissing } from "../key-missing.ts";
import type { MirroredTable } from "../mirror/mirrored-table.ts";
import { TableRegistry } from "../mirror/registry.ts";
import { hasChangeEvents } from "../mirror/writer.ts";
import { isMirror, writesColumns } from "../mode.ts";
import { notAnObject } from "../not-an-object.ts";
import { MAX_NAME_LENGTH } from "../record-reader.ts";
import { allowingNulls } from "../unstorable.ts";
import { connectWrapperError, isConnectWrapper } from "./connect-wrapper.ts";
import { TableDdl } from "./ddl.ts";
import { groupByFields, inferredTypeOf, type RecordGroup, sampleFields } from "./infer.ts";
import { ColumnNames, type FieldProblem } from "./names.ts";
import { asText, hasNanoseconds, overflowingColumns } from "./overflow.ts";

/** Payloads control the field names, so the number of remembered problems is bounded. */
const MAX_PROBLEMS = 10_000;
const NOT_COPIED =
  "; the source's defaults, sequences, other indexes and constraints are not copied: to have them, create the table first";

/** What a sink has learned about its table. It survives reconnects. */
export interface SchemaState {
  /** Decided once, so that a table or column that is dropped later is an environment fault. */
  writes?: "columns" | "payload";
  /** This route created the table. */
  isCreated?: boolean;
  /** The inference for each field that has a column. */
  readonly samples: Map<string, InferredType>;
  /** The current types of the columns that were created from `samples`. */
  readonly inferred: Map<string, ColumnType>;
  /** The numeric columns whose `samples` lack the values that an earlier run stored. */
  unmeasured?: string[];
  /** The described fields that need a text column. See `overflowingColumns`. */
  textFields?: Set<string>;
}

export interface SchemaSetup {
  readonly config: SqlxConfig;
  readonly context: Pick<OpenContext, "describeInput" | "log">;
  /** See `isOneTimeCopy`. */
  readonly isOneTime?: boolean;
  readonly database: SqlDatabase;
  readonly dialect: Dialect;
  readonly table: TableName;
  readonly target: string;
  readonly mode: ChangeMode;
  readonly schemaState: SchemaState;
  /** The pool, if `database` is a reserved connection. */
  readonly pool?: SqlDatabase | undefined;
  /** Set if the route's input is a mirror. */
  readonly mirrored?: MirroredTable | undefined;
}

/** `absent`: no column is known yet, so there is neither a table nor anything to write. */
export type Preparation = "unchanged" | "prepared" | "absent";

/**
 * Creates a sink's table from the input's description or from a sample, and adds and widens its columns. A message gets
 * columns for all of its new fields or for none. In the second case it does not affect the table, and fails when it is
 * written.
 */
export class TableSchema {
  private readonly setup: SchemaSetup;
  private readonly state: SchemaState;
  private source: TableDescription | undefined;
  /** Why the new fields of a message got no columns, by `digestOf` those fields. */
  private readonly problems = new Map<string, FieldProblem>();
  private isPrepared = false;
  private hasChanges = false;
  private readonly mutex = new Mutex();

  constructor(setup: SchemaSetup) {
    this.setup = setup;
    this.state = setup.schemaState;
  }

  /** The primary key of the input's table. Empty if it has none, or until `prepare` has run. */
  get sourceKey(): readonly string[] {
    return this.source?.primaryKey ?? [];
  }

  get fieldTypes(): FieldTypes {
    const { source, state } = this;
    const { config, mirrored } = this.setup;
    const isStrict = config.columns === "detect" || (mirrored !== undefined && config.columns !== "auto");
    const rejectsFields = this.isEvolving || mirrored?.omitsFields === false;
    return {
      described: new Map(source?.columns.map((column) => [column.name, column])),
      inferred: new Map(state.inferred),
      untyped: source?.untyped === true,
      rejectsRounding: isStrict || state.isCreated === true || isMirror(config) || mirrored !== undefined,
      rejectsAllRounding: mirrored !== undefined,
      isStrict,
      rejectFields: rejectsFields ? (fields) => this.rejectionOf(fields) : undefined,
    };
  }

  /**
   * Reads the input's description and creates the table if necessary. Only the first successful call has an effect.
   * @param input The first batch, or the description of a source table without rows.
   */
  async prepare(input: MessageBatch | TableDescription): Promise<Preparation> {
    if (this.isPrepared || !writesColumns(this.setup.config)) return "unchanged";
    return await this.mutex.run(async () => {
      if (this.isPrepared) return "unchanged";
      const { database, table, target } = this.setup;
      this.source = "primaryKey" in input ? input : await this.describe(input);
      // Piped rows have exactly the described columns, so they need not be converted for a sample.
      const isDescribed =
        "primaryKey" in input || (this.source && copyLinesOf(input) && this.setup.dialect === "postgres");
      const batch = isDescribed ? undefined : input;
      this.hasChanges = this.source?.name !== undefined || (batch !== undefined && hasChangeEvents(batch));
      const info = await database.describe(table);
      if (info) this.state.writes ??= this.writesPayloads(info, batch) ? "payload" : "columns";
      else if (this.mayCreate) await this.create(batch);
      else throw errors.NO_TABLE({ target });
      if (info && this.isRecorded && this.state.inferred.size === 0) await this.restoreInferred(info);
      if (info && this.state.writes === "columns") await this.addSourceColumns(info, batch);
      if (info && this.hasChanges && this.setup.mode === "apply" && !this.setup.mirrored) await this.warnOfTriggers();
      this.isPrepared = this.state.writes !== undefined;
      return this.isPrepared ? "prepared" : "absent";
    });
  }

  /** Called when a batch has an unknown field or a rejected value. Alters only mirrors and tables that this route created. */
  async evolve(batch: MessageBatch): Promise<void> {
    const { database, table } = this.setup;
    if (this.state.writes !== "columns") return;
    await this.mutex.run(async () => {
      if (this.source && !this.source.untyped) this.source = (await this.describe(batch)) ?? this.source;
      const { mirrored, mode } = this.setup;
      if (mirrored?.record.isDescribed && this.source && mode === "apply")
        await mirrored.addColumns(database, this.source);
      const info = this.isEvolving && (await database.describe(table));
      if (info) await this.alter(info, batch);
    });
  }

  /** Returns why a message did not suffice to create the table, or `undefined` if it needs no table. */
  rejectionWithoutTable(batch: MessageBatch, index: number): unknown {
    const { mode, target } = this.setup;
    if (mode === "apply" && batch.metadata(index).get(CHANGE_METADATA.operation) === "truncate") return undefined;
    const message = batch.select(Uint32Array.of(index));
    const [group] = groupByFields(message);
    if (!group) return notAnObject(batch.payload(index));
    if (isConnectWrapper(message, group)) return connectWrapperError(target);
    if (group.fields.length === 0)
      return commonErrors.REJECTED({ target, reason: "no field of the payload has a column" });
    const column = this.primaryKey(batch).find((name) => !group.fields.includes(name));
    return column === undefined ? this.rejectionOf(group.fields) : keyMissing(column, group.fields);
  }

  private get isEvolving(): boolean {
    const { mirrored } = this.setup;
    if (this.state.isCreated) return true;
    return this.isRecorded && (!mirrored || (mirrored.isOwned && !(mirrored.record.isDescribed && this.source)));
  }

  /** A table that follows a change source outlives the route, so the registry has what a later run must know. */
  private get isRecorded(): boolean {
    const { config, mode, isOneTime } = this.setup;
    return this.hasChanges && !isOneTime && mode === "apply" && config.auto_create_table === true;
  }

  /** Implements `add_columns`. A field that only a message has gets no column, because its sender chose the name. */
  private async addSourceColumns(info: TableInfo, batch: MessageBatch | undefined): Promise<void> {
    const { config, mirrored } = this.setup;
    if (!config.add_columns || config.extra_column != null || mirrored) return;
    const listed = [...this.describedFields, ...this.untypedFields];
    const map = new ColumnMap(info.columns, undefined);
    const filled = new Set(listed.map((name) => map.find(name)?.name));
    if (config.add_columns === "auto" && info.columns.some(({ name, generated }) => !generated && !filled.has(name)))
      return;
    const groups = batch
      ? groupByFields(batch).filter(({ fields }) => fields.every((one) => listed.includes(one)))
      : [];
    await this.addColumns(await this.ddl(), info, batch, groups, true);
  }

  private async warnOfTriggers(): Promise<void> {
    const { context, database, table, target } = this.setup;
    const trigger = (await database.traits(table))?.trigger;
    if (trigger === undefined) return;
    context.log.warn(
      `${trigger} of ${target} fires for each change, and may store other values than the source has; a mirror (tables=… on a CDC input) writes without firing it`,
    );
  }

  private get mayCreate(): boolean {
    const { config, mirrored } = this.setup;
    // The changes alone must not replace a mirror's table that was dropped.
    return this.state.writes === undefined && config.auto_create_table === true && !mirrored?.record.columns?.length;
  }

  private get registry(): TableRegistry {
    const { database, pool = database } = this.setup;
    return TableRegistry.forWrites(database, pool);
  }

  /** Takes the types from the table, because the record is written before a column is created or widened. */
  private async restoreInferred({ columns }: TableInfo): Promise<void> {
    const { database, table } = this.setup;
    if (!(await database.traits(table))?.isMarked) return;
    const { inferred = [] } = (await new TableRegistry(database).read(table))?.record ?? {};
    for (const column of columns) {
      const type = inferred.includes(column.name) && !this.isDescribed(column.name) && inferredTypeOf(column);
      if (!type) continue;
      this.state.inferred.set(column.name, type);
      this.state.samples.set(column.name, InferredType.of(type));
      if (type.kind === "integer" || type.kind === "decimal") (this.state.unmeasured ??= []).push(column.name);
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

  /** Call it before the DDL. */
  private async recordInferred(columns: readonly ColumnDescription[], isNewTable: boolean): Promise<void> {
    const { database, table } = this.setup;
    const added = columns.map(({ name }) => name).filter((name) => !this.isDescribed(name));
    if (!this.isRecorded || (!isNewTable && !(await database.traits(table))?.isMarked)) return;
    const inferred = isNewTable ? added : [...this.state.inferred.keys(), ...added];
    const before = isNewTable ? [] : ((await this.registry.read(table))?.record.columns ?? []);
    const written = [...before, ...columns.map(({ name }) => [name || UNNAMED_COLUMN, ""] as const)];
    await this.registry.update(table, {
      inferred,
      ...(isNewTable && { isCreated: true }),
      ...(this.setup.mirrored && { columns: written }),
    });
  }

  private rejectionOf(fields: readonly string[]): unknown {
    const problem = this.problems.get(digestOf(fields));
    return problem ? errors.FIELD_NAME(problem) : errors.UNKNOWN_FIELDS({ fields: fields.slice(0, 20) });
  }

  private recordProblem(fields: readonly string[], { field, reason }: FieldProblem): void {
    if (this.problems.size >= MAX_PROBLEMS) this.problems.clear();
    this.problems.set(digestOf(fields), { field: field.slice(0, MAX_NAME_LENGTH), reason });
  }

  private async describe(batch: MessageBatch): Promise<TableDescription | undefined> {
    const tables = await this.setup.context.describeInput(changeMetadata(batch, 0).get(CHANGE_METADATA.table));
    return tables.length === 1 ? tables[0] : undefined;
  }

  /** With `columns: detect`, a `payload` column takes the whole message unless the input has that field itself, or `fill_columns` applies. */
  private writesPayloads(info: TableInfo, batch: MessageBatch | undefined): boolean {
    const { config } = this.setup;
    const needsColumns = config.key != null || config.extra_column != null || config.json_strings != null;
    const map = new ColumnMap(info.columns, undefined);
    if (config.columns !== "detect" || isMirror(config) || needsColumns || !map.find("payload")) return false;
    // No message can make a queue table take rows, but a source table with the same lease column can.
    if (map.find("locked_until") && !this.describedFields.includes("locked_until")) return true;
    if (this.hasChanges && this.setup.mode === "apply") return false;
    const shapes = batch ? groupByFields(batch).map(({ fields }) => fields) : [this.describedFields];
    const isRow = (fields: readonly string[]): boolean =>
      fields.some((name) => name.toLowerCase() === "payload") && fields.every((name) => map.find(name));
    if (shapes.some(isRow)) return false;
    const unused = [...new Set(shapes.flat())].flatMap((field) => map.find(field)?.name ?? []);
    const name = unused.find((column) => column.toLowerCase() !== "payload" && !info.primaryKey?.includes(column));
    if (name === undefined) return true;
    const fits = !map.find("payload")!.notNull && shapes.flat().every((field) => map.find(field));
    if (config.fill_columns && fits) return false;
    this.setup.context.log.warn(
      `${this.setup.target} receives each whole message in its column payload, and its column ${name} is not filled; to fill both, end the target with '&json_strings=parse|edit?wrap=payload&set.${name}=\${payload:FIELD}'`,
    );
    return true;
  }

  private async create(batch: MessageBatch | undefined): Promise<void> {
    const ddl = await this.ddl();
    const primaryKey = this.primaryKey(batch);
    const groups = batch ? groupByFields(batch).filter((group) => !isConnectWrapper(batch, group)) : [];
    const textFields = this.findOverflows(batch, primaryKey);
    // The server has limits that depend on the types. If the whole batch exceeds one, the first valid message defines the table.
    const attempts = groups.length > 1 ? [groups, ...groups.map((group) => [group])] : [groups];
    for (const candidates of attempts) {
      const columns = this.initialColumns(ddl, batch, candidates, primaryKey);
      if (columns.length === 0) continue;
      const inferred = columns
        .map(({ name }) => name)
        .filter((name) => this.state.samples.has(name) && !this.isDescribed(name));
      try {
        await this.createWith(ddl, { columns, primaryKey });
        for (const name of textFields) this.warnOfText(name);
        return;
      } catch (error) {
        if (inferred.length === 0 || !ddl.dialect.rejectsColumns?.(error)) throw error;
        if (candidates.length === 1) this.recordRefusal(inferred, error);
      }
    }
  }

  /** Records and returns the fields that need a text column from now on. A mirror's columns follow only its source. */
  private findOverflows(batch: MessageBatch | undefined, key: readonly string[]): string[] {
    const { dialect, mirrored } = this.setup;
    const columns = mirrored ? [] : (this.source?.columns ?? []);
    const found = batch ? overflowingColumns(batch, columns, dialect) : new Set<string>();
    for (const { name, type } of columns) if (key.includes(name) && hasNanoseconds(type, dialect)) found.add(name);
    this.state.textFields = new Set([...(this.state.textFields ?? []), ...found]);
    return [...found];
  }

  private warnOfText(name: string): void {
    this.setup.context.log.warn(
      `the column ${name} of ${this.setup.target} stores text, because no other type of the database has enough digits for its values; to round times instead, create the table first and set columns=auto`,
    );
  }

  private async createWith(ddl: TableDdl, description: TableDescription): Promise<void> {
    const { config, context, database, mode, table, target } = this.setup;
    if ((config.on_conflict ?? "fail") !== "fail" && mode !== "apply" && description.primaryKey.length === 0)
      throw errors.DEFINITION({ target, reason: "on_conflict needs a key, so add key=COLUMN" });
    if (table.schema !== undefined && (await database.createSchema?.(table.schema)))
      creationLog(context.log).info(`created the schema ${table.schema} for ${target}`);
    await this.recordInferred(description.columns, true);
    const definition = { ...allowingNulls(description, this.setup.config), isMarked: this.isRecorded };
    // A copy of several tables reports this once.
    const omitted = this.sourceKey.length > 0 && !this.hasChanges ? NOT_COPIED : "";
    creationLog(context.log).info(`created the table ${target} ${await ddl.create(definition)}${omitted}`);
    for (const column of description.columns) this.remember(column);
    this.state.writes = "columns";
    this.state.isCreated = true;
  }

  /** Returns no columns if neither the input's description nor one of these messages can define the table. */
  private initialColumns(
    { dialect }: TableDdl,
    batch: MessageBatch | undefined,
    groups: readonly RecordGroup[],
    primaryKey: readonly string[],
  ): ColumnDescription[] {
    const { config, target } = this.setup;
    const { describedFields } = this;
    const names = new ColumnNames(dialect, []);
    const fields = new Set<string>();
    const admitted: RecordGroup[] = [];
    this.addDescribed(names, describedFields);
    for (const group of groups) {
      if (!primaryKey.every((name) => group.fields.includes(name) || this.isDescribed(name))) continue;
      // Where the database distinguishes them, names that differ in case get a column each.
      let added = dialect.foldName
        ? names.unmapped(group.fields)
        : group.fields.filter((name) => !fields.has(name) && !this.isDescribed(name));
      if (config.extra_column != null) added = names.usable(added);
      if (!this.admits(names, added)) continue;
      names.add(added);
      admitted.push(group);
      for (const name of group.fields) if (this.isDescribed(name) || added.includes(name)) fields.add(name);
    }
    const untypedFields = batch ? [] : this.untypedFields;
    // Without rows, a header still defines a table of strings, but the type of a computed field is unknown.
    if (untypedFields.length > 0 && !this.source!.untyped) return [];
    this.addDescribed(names, untypedFields);
    for (const name of untypedFields) fields.add(name);
    this.state.samples.clear();
    this.sample(batch, admitted, fields);
    const columns = this.inOrder(fields).map((name) => this.columnOf(name));
    const missing = primaryKey.find((key) => !columns.some(({ name }) => name === key));
    if (missing !== undefined && describedFields.length > 0 && !this.source!.partial)
      throw errors.DEFINITION({ target, reason: `the input has no field for the key column ${missing}` });
    if (missing !== undefined || columns.length === 0) return [];
    const { extra_column: extra } = config;
    if (extra != null && !columns.some(({ name }) => name === extra))
      columns.push({ name: extra, type: { kind: "json" }, nullable: true });
    return columns;
  }

  /** Adds the described fields. The order is that of the description, or of the messages if it does not list them all. */
  private inOrder(fields: ReadonlySet<string>): string[] {
    const listed = this.source?.fields?.filter((name) => fields.has(name) || this.isDescribed(name));
    const hasOthers = [...fields].some((name) => !this.isDescribed(name));
    return [...new Set([...(listed ?? (hasOthers ? fields : [])), ...this.describedFields, ...fields])];
  }

  private get untypedFields(): string[] {
    return this.source?.fields?.filter((name) => !this.isDescribed(name)) ?? [];
  }

  /** Every message has the described fields, so a problem with one of them is not the fault of a message. */
  private addDescribed(names: ColumnNames, fields: readonly string[]): void {
    const problem = names.problem(fields);
    if (problem) throw errors.DEFINITION({ target: this.setup.target, reason: errors.FIELD_NAME(problem).message });
    names.add(fields);
  }

  private admits(names: ColumnNames, fields: readonly string[]): boolean {
    const problem = names.problem(fields);
    if (problem) this.recordProblem(fields, problem);
    return problem === undefined;
  }

  /** The server does not report which of the columns exceeded its limit, so the last one is named. */
  private recordRefusal(fields: readonly string[], error: unknown): void {
    this.recordProblem(fields, { field: fields.at(-1)!, reason: describeError((error as Error).cause) });
  }

  private primaryKey(batch: MessageBatch | undefined): readonly string[] {
    const { config, mode } = this.setup;
    if (config.key != null) return keyNames(config.key);
    // A change log has many rows per key.
    if (this.hasChanges && mode !== "apply") return [];
    if (this.source && (this.source.primaryKey.length > 0 || !this.source.partial)) return this.source.primaryKey;
    for (let index = 0; batch && this.hasChanges && index < batch.length; index++) {
      const key = keyOf(batch, index);
      if (key !== undefined) return Object.keys(JSON.parse(key) as object);
    }
    return [];
  }

  /** Infers the types of `added`, and widens those of the fields that already have a sample. */
  private sample(batch: MessageBatch | undefined, groups: readonly RecordGroup[], added: Iterable<string>): void {
    const { samples } = this.state;
    for (const name of added)
      if (!samples.has(name)) samples.set(name, new InferredType(this.source?.untyped === true));
    if (batch) sampleFields(batch, groups, samples);
  }

  /** The described column, or one of the inferred type. */
  private columnOf(name: string): ColumnDescription {
    let described = this.source?.columns.find((column) => column.name === name);
    if (described && this.state.textFields?.has(name))
      described = { ...described, type: asText(described.type), native: undefined };
    // Delete events omit columns, and the source may relax its constraints later.
    if (described) return this.hasChanges ? { ...described, nullable: true } : described;
    const { type } = this.state.samples.get(name)!;
    // Without a scale, PostgreSQL keeps each number as it was written.
    const native = type.kind === "decimal" ? { system: "postgres", type: "numeric" } : undefined;
    return { name, type, nullable: true, native };
  }

  private async alter(info: TableInfo, batch: MessageBatch): Promise<void> {
    const ddl = await this.ddl();
    const groups = groupByFields(batch);
    await this.measureStored(ddl, info);
    if (this.setup.config.extra_column == null) await this.addColumns(ddl, info, batch, groups);
    else this.sample(batch, groups, []);
    const map = new ColumnMap(info.columns, undefined);
    for (const name of this.state.isCreated ? this.findOverflows(batch, []) : []) {
      const existing = map.find(name);
      const column = this.columnOf(name);
      if (!existing || existing.portableType === ddl.typeOf(column, []) || info.primaryKey?.includes(existing.name))
        continue;
      await ddl.widenColumn(info.sql, { ...column, name: existing.name });
      this.warnOfText(name);
    }
    for (const name of new Set([...this.describedFields, ...this.state.inferred.keys()])) {
      const existing = map.find(name);
      // A field whose column was just added may also match an older column that differs in case.
      if (existing && (existing.name === name || !this.state.inferred.has(existing.name)))
        await this.widen(ddl, info, existing, this.columnOf(name));
    }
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
      const columns = fields.map((name) => this.columnOf(name));
      await this.recordInferred(columns, false);
      for (const definition of await ddl.addColumns(info.sql, columns, isRequested))
        log.info(`added the column ${definition} to ${target}; it is NULL in existing rows`);
      for (const column of columns) this.remember(column);
    };
    const described = names.unmapped(this.describedFields);
    this.addDescribed(names, described);
    await add(described);
    const valid = groups.filter(({ fields }) => this.admits(names, names.unmapped(fields)));
    this.sample(
      batch,
      valid,
      valid.flatMap(({ fields }) => names.unmapped(fields)),
    );
    try {
      for (const group of valid) {
        const fields = names.unmapped(group.fields);
        if (!this.admits(names, fields)) continue;
        // A field that matched another column at first may need its own now.
        const unsampled = fields.filter((name) => !this.state.samples.has(name));
        if (unsampled.length > 0) this.sample(batch, valid, unsampled);
        try {
          await add(fields);
          names.add(fields);
        } catch (error) {
          if (!ddl.dialect.rejectsColumns?.(error)) throw error;
          this.recordRefusal(fields, error);
        }
      }
    } finally {
      const { samples, inferred } = this.state;
      for (const name of samples.keys()) if (!inferred.has(name)) samples.delete(name);
    }
  }

  private async widen(ddl: TableDdl, info: TableInfo, existing: ColumnInfo, column: ColumnDescription): Promise<void> {
    const { context, dialect, target } = this.setup;
    const inferred = this.state.inferred.get(column.name);
    // In a one-time load, another value in a boolean column is more likely a mistake than a new schema.
    if (inferred?.kind === "boolean" && !this.isRecorded) return;
    if (inferred ? !canWiden(inferred, column.type, dialect) : !this.isOutgrown(existing, column)) return;
    if (!inferred || ddl.typeOf(column, []) !== existing.portableType) {
      // A key of another type would compare differently.
      if (info.primaryKey?.includes(existing.name) && (isText(column.type) || dialect === "sqlite")) return;
      const type = await ddl.widenColumn(info.sql, { ...column, name: existing.name });
      context.log.warn(`changed the column ${existing.name} of ${target} to ${type}, because a value did not fit`);
    }
    this.remember(column);
  }

  /** Whether a migration of the mirrored table has widened this column. SQLite does not enforce sizes. */
  private isOutgrown({ neutral }: ColumnInfo, { name, type, native }: ColumnDescription): boolean {
    if (!this.hasChanges || !neutral || !this.isDescribed(name) || this.setup.dialect === "sqlite") return false;
    if (neutral.kind === "integer" && type.kind === "integer") return type.bits > neutral.bits;
    // A type such as `money` is described as a string without a length, but is not a longer one.
    if (neutral.kind === "string" && type.kind === "string" && /char|text|^enum|^set/i.test(native?.type ?? "text"))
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

  private get describedFields(): string[] {
    return this.source?.columns.map(({ name }) => name) ?? [];
  }

  private isDescribed(field: string): boolean {
    return this.source?.columns.some(({ name }) => name === field) ?? false;
  }

  private remember({ name, type }: ColumnDescription): void {
    const sample = this.state.samples.get(name);
    if (!sample || this.isDescribed(name)) return;
    sample.settle();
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
  // The other databases store a boolean as a number.
  if (from.kind === "boolean") return dialect === "postgres" && isText(to);
  if (from.kind === "date") return to.kind === "string";
  return ["integer", "decimal"].includes(from.kind) && (to.kind === "decimal" || isText(to));
}

function isText({ kind }: ColumnType): boolean {
  return kind === "string" || kind === "json";
}

function digestOf(fields: readonly string[]): string {
  return hash("sha256", JSON.stringify(fields.map((name) => name.slice(0, MAX_NAME_LENGTH))));
}

/** Returns `undefined` for a malformed event, which fails when it is written. */
function keyOf(batch: MessageBatch, index: number): string | undefined {
  try {
    return readChangeEvent(batch.metadata(index))?.key;
  } catch {
    return undefined;
  }
}
