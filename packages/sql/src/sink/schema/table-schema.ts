import { errors as commonErrors, type MessageBatch, Mutex } from "@mqb/sdk";
import { CHANGE_METADATA, type TableDescription } from "@mqb/sdk/tables";
import { logNoTable } from "@mqb/sdk/unstable";
import type { TableInfo } from "../../contract/table.ts";
import { changeMetadata, copyLinesOf } from "../../copy-pipe.ts";
import { errors } from "../../errors.ts";
import { hasChangeEvents } from "../changes/writer.ts";
import { ColumnMap } from "../rows/column-map.ts";
import type { FieldTypes } from "../values/convert.ts";
import { keyMissing } from "../rows/key-missing.ts";
import { followsSourceTables, writesColumns } from "../mode.ts";
import { notAnObject } from "../rows/not-an-object.ts";
import { connectWrapperError, isConnectWrapper } from "./connect-wrapper.ts";
import { TableCreator } from "./create-table.ts";
import { TableFields } from "./fields.ts";
import { groupByFields } from "./infer.ts";
import { TableOwnership } from "./ownership.ts";
import type { SchemaSetup, SchemaState } from "./setup.ts";
import { checkSourceKey } from "./source-key.ts";
import { TableWidener } from "./widen-table.ts";

/** `absent`: no column is known yet, so there is neither a table nor anything to write. */
export type Preparation = "unchanged" | "prepared" | "absent";

/**
 * Makes a sink's table fit its messages: `prepare` runs before the first write, and `evolve` after a write that did not
 * fit. They run one at a time. `TableOwnership` decides what may be done, and `TableCreator` and `TableWidener` do it.
 */
export class TableSchema {
  private readonly setup: SchemaSetup;
  private readonly state: SchemaState;
  private readonly fields: TableFields;
  private readonly ownership: TableOwnership;
  private readonly creator: TableCreator;
  private readonly widener: TableWidener;
  private readonly mutex = new Mutex();
  private isPrepared = false;

  constructor(setup: SchemaSetup) {
    this.setup = setup;
    this.state = setup.schemaState;
    this.fields = new TableFields(setup);
    this.ownership = new TableOwnership(setup, this.fields);
    this.creator = new TableCreator(setup, this.fields, this.ownership);
    this.widener = new TableWidener(setup, this.fields, this.ownership);
  }

  /** The primary key of the input's table. Empty if it has none, or until `prepare` has run. */
  get sourceKey(): readonly string[] {
    return this.fields.source?.primaryKey ?? [];
  }

  get fieldTypes(): FieldTypes {
    const { state } = this;
    const { source } = this.fields;
    const { config, managed } = this.setup;
    const isStrict = config.columns === "detect" || (managed !== undefined && config.columns !== "auto");
    const rejectsFields = this.ownership.mayAlter || managed?.omitsFields === false;
    const addsColumns = this.ownership.mayAlter || managed?.isOwned === true;
    return {
      described: new Map(source?.columns.map((column) => [column.name, column])),
      inferred: new Map(state.inferred),
      untyped: source?.untyped === true,
      stringRule: this.fields.stringRule,
      // A table that the sink may alter is widened instead.
      isLenient: config.value_format === "mq_bridge" && !this.ownership.mayAlter,
      rejectsRounding: isStrict || state.isCreated === true || followsSourceTables(config) || managed !== undefined,
      rejectsAllRounding: managed !== undefined,
      isStrict,
      skipsNulls: addsColumns && this.fields.waitsForValues,
      rejectFields: rejectsFields ? (fields) => this.fields.rejectionOf(fields) : undefined,
    };
  }

  /** Whether two messages can have different fields. Read it after `prepare`. */
  get fieldsVary(): boolean {
    return this.fields.mayVary;
  }

  /**
   * Reads the input's description and creates the table if necessary. Only the first successful call has an effect.
   * @param input The first batch, or the description of a source table without rows.
   */
  async prepare(input: MessageBatch | TableDescription): Promise<Preparation> {
    if (this.isPrepared || !writesColumns(this.setup.config)) return "unchanged";
    return await this.mutex.run(async () => {
      if (this.isPrepared) return "unchanged";
      this.fields.source = "primaryKey" in input ? input : await this.describe(input);
      // Piped rows have exactly the described columns, so they need not be converted for a sample.
      const isDescribed =
        "primaryKey" in input || (this.fields.source && copyLinesOf(input) && "copyLines" in this.setup.database);
      const batch = isDescribed ? undefined : input;
      this.fields.hasChanges =
        this.fields.source?.name !== undefined || (batch !== undefined && hasChangeEvents(batch));

      // A controller has given a described table its columns, and the first write reads them.
      const { managed } = this.setup;
      if (this.fields.source && managed?.isDescribed && !managed.isNew) this.state.writes ??= "columns";
      else await this.createOrInspect(batch);
      this.isPrepared = this.state.writes !== undefined;
      if (!this.isPrepared && !batch && this.fields.source?.untyped) logNoTable(this.setup.context, this.setup.target);
      return this.isPrepared ? "prepared" : "absent";
    });
  }

  /** Called when a batch has an unknown field or a rejected value. */
  async evolve(batch: MessageBatch): Promise<void> {
    const { database, table } = this.setup;
    if (this.state.writes !== "columns") return;
    await this.mutex.run(async () => {
      if (this.fields.source && !this.fields.source.untyped)
        this.fields.source = (await this.describe(batch)) ?? this.fields.source;
      const { managed, mode } = this.setup;
      if (managed?.isDescribed && this.fields.source && mode === "apply")
        await managed.addColumns(database, this.fields.source);
      const info = this.ownership.mayAlter && (await database.describe(table));
      if (info) await this.widener.alter(info, batch);
    });
  }

  /** Returns why a message did not suffice to create the table, or `undefined` if it needs no table. */
  rejectionWithoutTable(batch: MessageBatch, index: number): unknown {
    const { mode, target } = this.setup;
    if (mode === "apply" && batch.metadata(index).get(CHANGE_METADATA.operation) === "truncate") return undefined;
    const message = batch.select(Uint32Array.of(index));
    const [group] = this.fields.group(message);
    if (!group) return notAnObject(batch.payload(index));
    if (isConnectWrapper(message, group)) return connectWrapperError(target);
    if (group.fields.length === 0)
      return commonErrors.REJECTED({ target, reason: "no field of the payload has a column" });
    const column = this.creator.primaryKey(batch).find((name) => !group.fields.includes(name));
    return column === undefined ? this.fields.rejectionOf(group.fields) : keyMissing(column, group.fields);
  }

  private async createOrInspect(batch: MessageBatch | undefined): Promise<void> {
    const { database, table, target } = this.setup;
    const info = await database.describe(table);
    if (this.fields.source) checkSourceKey(this.setup, this.fields.source, info);
    if (info) this.state.writes ??= this.writesPayloads(info, batch) ? "payload" : "columns";
    else if (this.ownership.mayCreate) await this.creator.create(batch);
    else throw errors.NO_TABLE({ target });
    if (info && this.state.inferred.size === 0) await this.ownership.restoreInferred(info);
    if (info && this.state.writes === "columns") await this.widener.addSourceColumns(info, batch);
    if (info && this.fields.hasChanges && this.setup.mode === "apply" && !this.setup.managed)
      await this.warnOfTriggers();
  }

  private async warnOfTriggers(): Promise<void> {
    const { context, database, table, target } = this.setup;
    const trigger = (await database.traits(table))?.trigger;
    if (trigger === undefined) return;
    context.log.warn(
      `${trigger} of ${target} fires for each change, and may store other values than the source has; a mirror (tables=… on a CDC source) writes without firing it`,
    );
  }

  private async describe(batch: MessageBatch): Promise<TableDescription | undefined> {
    const tables = await this.setup.context.tables.describeInput(changeMetadata(batch, 0).get(CHANGE_METADATA.table));
    return tables.length === 1 ? tables[0] : undefined;
  }

  /** With `columns: detect`, a `payload` column takes the whole message unless the input has that field itself, or `fill_columns` applies. */
  private writesPayloads(info: TableInfo, batch: MessageBatch | undefined): boolean {
    const { config } = this.setup;
    const needsColumns = config.key != null || config.extra_column != null || config.json_strings != null;
    const map = new ColumnMap(info.columns, undefined);
    if (config.columns !== "detect" || followsSourceTables(config) || needsColumns || !map.find("payload"))
      return false;
    // No message can make a queue table take rows, but a source table with the same lease column can.
    if (map.find("locked_until") && !this.fields.describedFields.includes("locked_until")) return true;
    if (this.fields.hasChanges && this.setup.mode === "apply") return false;
    const shapes = batch ? groupByFields(batch).map(({ fields }) => fields) : [this.fields.describedFields];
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
}
