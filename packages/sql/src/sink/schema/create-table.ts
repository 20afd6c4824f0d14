import type { MessageBatch } from "@mqb/sdk";
import { type ColumnDescription, readChangeEvent, type TableDescription } from "@mqb/sdk/tables";
import { creationLog } from "@mqb/sdk/unstable";
import { keyNames } from "../../options/config.ts";
import { errors } from "../../errors.ts";
import { allowingNulls } from "../values/unstorable.ts";
import { isConnectWrapper } from "./connect-wrapper.ts";
import type { TableDdl } from "./ddl.ts";
import type { TableFields } from "./fields.ts";
import { keyType, type RecordGroup } from "./infer.ts";
import { ColumnNames } from "./names.ts";
import type { TableOwnership } from "./ownership.ts";
import type { SchemaSetup, SchemaState } from "./setup.ts";

const NOT_COPIED =
  "; the source's defaults, sequences, other indexes and constraints are not copied: to have them, create the table first";

/** Creates a missing table from the input's description, and from the values of the fields that it omits. */
export class TableCreator {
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

  /** Creates nothing if no column is known yet. Otherwise it sets `SchemaState.writes`. */
  async create(batch: MessageBatch | undefined): Promise<void> {
    if (batch) await this.fields.inferPrefix(batch);
    const ddl = await this.fields.ddl();
    const primaryKey = this.primaryKey(batch);
    const groups = batch ? this.fields.group(batch).filter((group) => !isConnectWrapper(batch, group)) : [];
    const textFields = this.fields.findOverflows(batch, primaryKey);
    // The server has limits that depend on the types. If the whole batch exceeds one, the first valid message defines the table.
    const attempts = groups.length > 1 ? [groups, ...groups.map((group) => [group])] : [groups];
    for (const candidates of attempts) {
      const columns = this.initialColumns(ddl, batch, candidates, primaryKey);
      if (columns.length === 0) continue;
      const inferred = columns
        .map(({ name }) => name)
        .filter((name) => name !== this.setup.config.extra_column && !this.fields.isDescribed(name));
      try {
        await this.createWith(ddl, { columns, primaryKey });
        for (const name of textFields) this.fields.warnOfText(name);
        return;
      } catch (error) {
        if (inferred.length === 0 || !ddl.dialect.rejectsColumns?.(error)) throw error;
        if (candidates.length === 1) this.fields.recordRefusal(inferred, error);
      }
    }
  }

  primaryKey(batch: MessageBatch | undefined): readonly string[] {
    const { config, mode } = this.setup;
    if (config.key != null) return keyNames(config.key);
    // A change log has many rows per key.
    if (this.fields.hasChanges && mode !== "apply") return [];
    if (this.fields.source && (this.fields.source.primaryKey.length > 0 || !this.fields.source.partial))
      return this.fields.source.primaryKey;
    for (let index = 0; batch && this.fields.hasChanges && index < batch.length; index++) {
      const key = keyOf(batch, index);
      if (key !== undefined) return Object.keys(JSON.parse(key) as object);
    }
    return [];
  }

  private async createWith(ddl: TableDdl, description: TableDescription): Promise<void> {
    const { config, context, database, mode, table, target } = this.setup;
    if ((config.on_conflict ?? "fail") !== "fail" && mode !== "apply" && description.primaryKey.length === 0)
      throw errors.DEFINITION({ target, reason: "on_conflict needs a key, so add key=COLUMN" });
    if (table.schema !== undefined && (await database.createSchema?.(table.schema)))
      creationLog(context.log).info(`created the schema ${table.schema} for ${target}`);

    const fieldColumns = description.columns.filter(({ name }) => name !== config.extra_column);
    const isMarked = await this.ownership.recordColumns(description.columns, true);
    const named = {
      columns: this.fields.withColumnNames(description.columns, ddl.dialect),
      primaryKey: description.primaryKey.map((field) => this.fields.columnName(field, ddl.dialect)),
    };
    const definition = { ...allowingNulls(named, config), isMarked };

    // A copy of several tables reports this once.
    const omitted = this.fields.source?.primaryKey.length && !this.fields.hasChanges ? NOT_COPIED : "";
    creationLog(context.log).info(`created the table ${table.written} ${await ddl.create(definition)}${omitted}`);
    for (const column of fieldColumns) this.fields.remember(column);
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
    const { describedFields } = this.fields;
    const names = new ColumnNames(dialect, [], (field) => this.fields.columnName(field, dialect));
    const fields = new Set<string>();
    const admitted: RecordGroup[] = [];
    this.fields.addDescribed(names, describedFields);
    for (const group of groups) {
      if (!primaryKey.every((name) => group.fields.includes(name) || this.fields.isDescribed(name))) continue;
      // Where the database distinguishes them, names that differ in case get a column each.
      let added = dialect.foldName
        ? names.unmapped(group.fields)
        : group.fields.filter((name) => !fields.has(name) && !this.fields.isDescribed(name));
      if (config.extra_column != null) added = names.usable(added);
      if (!this.fields.admits(names, added)) continue;
      names.add(added);
      admitted.push(group);
      for (const name of group.fields) if (this.fields.isDescribed(name) || added.includes(name)) fields.add(name);
    }
    // Without rows, a column would have to be text, which would then keep the numbers of every later load as text.
    if (!batch && this.fields.untypedFields.length > 0) return [];
    this.fields.sample(batch, admitted, fields);
    const columns = this.inOrder(fields).map((name) => {
      const column = this.fields.columnOf(name, dialect);
      const isInferredKey = primaryKey.includes(name) && !this.fields.isDescribed(name);
      return isInferredKey ? { ...column, type: keyType(column.type, this.fields.stringRule) } : column;
    });
    const missing = primaryKey.find((key) => !columns.some(({ name }) => name === key));
    if (missing !== undefined && describedFields.length > 0 && !this.fields.source!.partial)
      throw errors.DEFINITION({ target, reason: `the source has no field for the key column ${missing}` });
    if (missing !== undefined || columns.length === 0) return [];
    const { extra_column: extra } = config;
    if (extra != null && !columns.some(({ name }) => name === extra))
      columns.push({ name: extra, type: { kind: "json" }, nullable: true });
    return columns;
  }

  /** Adds the described fields. The order is that of the description, or of the messages if it does not list them all. */
  private inOrder(fields: ReadonlySet<string>): string[] {
    const listed = this.fields.source?.fields?.filter((name) => fields.has(name) || this.fields.isDescribed(name));
    const hasOthers = [...fields].some((name) => !this.fields.isDescribed(name));
    return [...new Set([...(listed ?? (hasOthers ? fields : [])), ...this.fields.describedFields, ...fields])];
  }
}

/** Returns `undefined` for a key that is the whole row, because rows can be equal, and for a malformed event, which fails later. */
function keyOf(batch: MessageBatch, index: number): string | undefined {
  try {
    const event = readChangeEvent(batch.metadata(index));
    return event?.isRowKey ? undefined : event?.key;
  } catch {
    return undefined;
  }
}
