import { JsonNumber, type JsonObject, type JsonValue, peekObject } from "@mqb/json";
import { type ConnectorContext, errors, type MessageBatch, type MqbError, sessionKey } from "@mqb/sdk";
import {
  type ChangeEvent,
  type ColumnDescription,
  type ColumnType,
  InferredType,
  readPrefix,
  sourceKey,
  stringRuleOf,
  type TableDescription,
} from "@mqb/sdk/tables";
import { creationLog, isOpenEnded } from "@mqb/sdk/unstable";
import { loadEngine, tableExists } from "./catalog.ts";
import { type Client, quoteName, quoteString, quoteTable } from "./client.ts";
import { columnName, MAX_NAME_BYTES, withColumnNames } from "./column-names.ts";
import { columnDefinition, digitsOf, leafType, neutralType } from "./column-types.ts";
import { type Config, keyNames } from "./config.ts";
import { isAlterForbidden } from "./errors.ts";
import { safeKey } from "./foreign-sql.ts";
import { type Inference, inferenceOf, inferStorable, isMisfit, respellStored } from "./inferred-columns.ts";
import { asksToSkipFields, type Column, type Table } from "./table.ts";
import { describedColumn } from "./write-values.ts";

/** For each table that is known to exist, whether it has `OWNER_MARK`. It survives reconnects. */
const OWNED_TABLES = sessionKey<Map<string, boolean>>("owned tables");
/** The comment of a table that mqb created, and may therefore alter. */
const OWNER_MARK = "created_by_mqb";
const MAX_TABLES = 10_000;
/** Payloads control the field names. */
const MAX_COLUMNS = 1000;
const UNUSABLE_NAME = /^_(?:row_exists|block_number|block_offset)$|\0|\p{Surrogate}/u;

/** A row as the input delivered it. */
export interface Sample {
  readonly fields: JsonObject;
  readonly event?: ChangeEvent | undefined;
}

/**
 * Implements `auto_create_table`: creates a table from the input's description and the values of the fields that it lacks, and
 * adds and widens columns. A table is checked once per route, so one that is dropped later is an environment fault. Inferred
 * columns are widened in any table. Otherwise only the tables that mqb created are altered.
 */
export class TableSchema {
  private readonly context: ConnectorContext<Config, Client>;
  private readonly appliesChanges: boolean;
  private readonly owned: Map<string, boolean>;
  /** A field whose type must be inferred gets no column while it is null. */
  private readonly waitsForValues: boolean;
  /** The first rows of the input, until the table exists. */
  private prefix: readonly Sample[] = [];

  constructor(context: ConnectorContext<Config, Client>, appliesChanges: boolean) {
    this.context = context;
    this.appliesChanges = appliesChanges;
    this.owned = context.session.ensure(OWNED_TABLES, () => new Map());

    const { client, config } = context;
    const addsColumns = !config.columns && !config.load_mode && !asksToSkipFields(client.settings);
    this.waitsForValues = addsColumns && isOpenEnded(context);
  }

  /** Reads the comment of a table that exists. `ensure` then never creates it. */
  async readOwnership(name: string, signal: AbortSignal): Promise<void> {
    const { comment } = await loadEngine(this.context.client, name, [], signal);
    if (this.owned.size >= MAX_TABLES) this.owned.clear();
    this.owned.set(name, comment === OWNER_MARK);
  }

  owns(name: string): boolean {
    return this.owned.get(name) === true;
  }

  /**
   * Removes the null fields that wait for their column, so that their first value chooses its type.
   * Returns `fields` itself if it has none.
   */
  withoutPendingFields(table: Table, source: TableDescription | undefined, fields: JsonObject): JsonObject {
    if (!this.waitsForValues || !this.owns(table.name)) return fields;

    let remaining: Map<string, JsonValue> | undefined;
    for (const [name, value] of fields) {
      if (value === null && !table.columns.has(name) && !describedColumn(source, name))
        (remaining ??= new Map(fields)).delete(name);
    }
    return remaining ?? fields;
  }

  /** Call it before `ensure` if all messages go to one table, so that its types do not depend on the batch size. */
  async readPrefix(name: string, batch: MessageBatch): Promise<void> {
    if (this.owned.has(name) || this.appliesChanges) return;
    const payloads = await readPrefix(this.context, batch);
    const key = keyNames(this.context.config.key);
    this.prefix = payloads.flatMap((payload) => {
      const fields = peekObject(payload);
      // A row without its key is rejected.
      return fields?.size && key.every((field) => fields.get(field) != null) ? { fields } : [];
    });
  }

  /** Creates a missing table. Returns `false` if neither the description nor a row has a column for it. */
  async ensure(name: string, source: TableDescription | undefined, rows: readonly Sample[], signal: AbortSignal) {
    const { client, log } = this.context;
    if (this.owned.has(name)) return true;
    if (!(await tableExists(client, name, signal))) {
      const samples = this.prefix.length > 0 ? this.prefix : rows;
      const definition = this.definition(source, samples.map(named));
      if (definition === undefined) return false;
      const statement = `CREATE TABLE IF NOT EXISTS ${quoteTable(name)} ${definition} COMMENT ${quoteString(OWNER_MARK)}`;
      await client.rows(statement, { signal });
      creationLog(log).info(`created the table ${name} ${definition}`);
      this.warnOfShortNames(source, samples, (column) => definition.includes(quoteName(column)));
    }
    this.prefix = [];
    await this.readOwnership(name, signal);
    return true;
  }

  /**
   * Adds and widens columns for these rows. Returns whether it changed anything.
   * @throws `INVALID_CONFIG` if an inferred column is too narrow and cannot be changed.
   */
  async evolve(table: Table, source: TableDescription | undefined, samples: readonly Sample[], signal: AbortSignal) {
    const { log, target } = this.context;
    const rows = samples.map(named);
    const isOwned = this.owns(table.name);

    const added = isOwned && !table.skipsUnknownFields ? this.newColumns(source, rows, table.columns.keys()) : [];
    for (const name of added) {
      const definition = this.defineColumn(name, source, rows, true);
      await this.alter(table, `ADD COLUMN IF NOT EXISTS ${definition}`, signal);
      log.info(`added the column ${definition} to ${target}; it is NULL in existing rows`);
    }
    this.warnOfShortNames(source, samples, (column) => added.includes(column));

    let isChanged = added.length > 0;
    for (const column of table.columns.values()) {
      const described = describedColumn(source, column.name);
      const inference = inferenceOf(column, described, stringRuleOf(this.context, source));
      if (inference && (await this.widenInferred(table, column, inference, rows, signal))) isChanged = true;

      const type = isOwned && described && outgrown(column, described);
      if (!type || (await this.isInSortingKey(table, column, signal))) continue;
      await this.modify(table, columnDefinition({ name: column.name, type, nullable: column.nullable }), signal);
      isChanged = true;
    }
    return isChanged;
  }

  private newColumns(
    source: TableDescription | undefined,
    rows: readonly Sample[],
    existing: Iterable<string>,
  ): string[] {
    const names = newFields(source, rows, existing);
    if (!this.waitsForValues) return names;

    return names.filter(
      (name) => describedColumn(source, name) || valuesOf(rows, name).some((value) => value !== null),
    );
  }

  private async alter(table: Table, action: string, signal: AbortSignal): Promise<void> {
    const settings = { alter_sync: "1", mutations_sync: "1" };
    await this.context.client.rows(`ALTER TABLE ${quoteTable(table.name)} ${action}`, { signal, settings });
  }

  private async modify(table: Table, definition: string, signal: AbortSignal): Promise<void> {
    const { log, target } = this.context;
    await this.alter(table, `MODIFY COLUMN ${definition}`, signal);
    log.warn(`changed a column of ${target} to ${definition}, because a value did not fit`);
  }

  /** A key of another type would sort differently. */
  private async isInSortingKey(table: Table, { name }: Column, signal: AbortSignal): Promise<boolean> {
    return (await loadEngine(this.context.client, table.name, [], signal)).sortingKey.includes(name);
  }

  private warnOfShortNames(
    source: TableDescription | undefined,
    rows: readonly Sample[],
    isCreated: (column: string) => boolean,
  ): void {
    const fields = new Set([...fieldsOf(source), ...rows.flatMap((row) => [...row.fields.keys()])]);
    const long = [...fields].filter((field) => Buffer.byteLength(field) > MAX_NAME_BYTES);
    const shortened = long.map(columnName).filter(isCreated);
    if (shortened.length === 0) return;

    const { log, target } = this.context;
    log.warn(
      `shortened ${shortened.length} of the column names of ${target} to ${MAX_NAME_BYTES} bytes, such as ${JSON.stringify(shortened[0])}`,
    );
  }

  private definition(source: TableDescription | undefined, rows: readonly Sample[]): string | undefined {
    const { config, routeInput, target } = this.context;
    const unusable = describedFields(source).find((name) => !isUsable(name));
    if (unusable !== undefined)
      throw errors.INVALID_CONFIG(
        { target, reason: `the field ${JSON.stringify(unusable.slice(0, 100))} cannot be the name of a column` },
        { hint: "rename it with a transform middleware" },
      );
    const hasEvents = routeInput?.changes === true || rows.some(({ event }) => event);
    const isVersioned = hasEvents && this.appliesChanges;
    // A log of changes has many rows per key.
    const plainKey = hasEvents ? [] : (source?.primaryKey ?? []).map(columnName);
    const defaultKey = isVersioned ? this.changeKey(source, rows) : plainKey;
    const key = config.key == null ? defaultKey : this.configuredKey(isVersioned ? defaultKey : undefined);
    const names = this.newColumns(source, rows, []);
    // Without rows, the fields that a partial description lacks would never get their columns, and those of CSV would be text.
    const needsRows = source?.partial || (source?.untyped && names.some((name) => !describedColumn(source, name)));
    if (!key || names.length === 0 || (rows.length === 0 && needsRows)) return undefined;
    const missing = key.find((name) => !names.includes(name));
    if (missing !== undefined)
      throw errors.INVALID_CONFIG(
        { target, reason: `the rows have no field for the key column "${missing}"` },
        { hint: "keep the key columns in the route's steps" },
      );
    const columns = names.map((name) => {
      if (key.includes(name)) return this.defineColumn(name, source, rows, false);
      // The source of a change stream may relax its constraints later. An array would have to become JSON text.
      return this.defineColumn(
        name,
        source,
        rows,
        hasEvents && describedColumn(source, name)?.type.kind !== "array" ? true : undefined,
      );
    });
    // A column of a ClickHouse source keeps its type, and the elements of an array are nullable.
    const hasNullableKey = names.some((name, i) => key.includes(name) && columns[i]!.includes("Nullable("));
    const settings = hasNullableKey ? " SETTINGS allow_nullable_key = 1" : "";
    const order = `ORDER BY tuple(${key.map(quoteName).join(", ")})${settings}`;
    if (config.key != null && !isVersioned) return `(${columns.join(", ")}) ENGINE = ReplacingMergeTree ${order}`;
    // A cursor reads an updated row again. Without a version, the row that was inserted last wins.
    const plainEngine = routeInput?.rereadsRows && key.length > 0 ? "ReplacingMergeTree" : "MergeTree";
    if (!isVersioned) return `(${columns.join(", ")}) ENGINE = ${plainEngine} ${this.sourceKeys(source) ?? order}`;
    const [version, deleted] = ["_version", "_deleted"].map((name) => (names.includes(name) ? `_mqb${name}` : name));
    const engine = `ReplacingMergeTree(${version}, ${deleted}) ${order}`;
    return `(${columns.join(", ")}, ${version} UInt128, ${deleted} UInt8) ENGINE = ${engine}`;
  }

  /** @param eventKey The key of the change events to apply. A delete has no other fields by which to find its row. */
  private configuredKey(eventKey: readonly string[] | undefined): readonly string[] {
    const { config, target } = this.context;
    const key = keyNames(config.key).map(columnName);
    if (eventKey && new Set(eventKey).symmetricDifference(new Set(key)).size > 0)
      throw errors.INVALID_CONFIG(
        { target, reason: `key differs from the key (${eventKey.join(", ")}) of the change events` },
        { hint: "remove key" },
      );
    return key;
  }

  /** Returns the clauses for the keys of a ClickHouse source, if they are known to be harmless. */
  private sourceKeys(source: TableDescription | undefined): string | undefined {
    const layout = layoutOf(source);
    if (!layout) return undefined;
    const { keys, columns } = layout;
    const written = [keys["partition_key"], keys["primary_key"], keys["sorting_key"]].map((key) => key ?? "");
    const safe = written.map((key) => safeKey(key, columns));
    const unsafe = written[safe.indexOf(undefined)];
    if (unsafe !== undefined) {
      const { log, target } = this.context;
      log.warn(
        `${target} is created without the keys of its source, because ${JSON.stringify(unsafe.slice(0, 200))} is not known to be harmless; to keep them, create the table yourself`,
      );
      return undefined;
    }
    const [partition, primary, sorting] = safe;
    const isNullable = (name: string) => describedColumn(source, name)!.native!.type.includes("Nullable(");
    const clauses = [
      partition !== "" && `PARTITION BY ${partition}`,
      primary !== sorting && `PRIMARY KEY tuple(${primary})`,
      `ORDER BY tuple(${sorting})`,
      columns.some(isNullable) && "SETTINGS allow_nullable_key = 1",
    ];
    return clauses.filter(Boolean).join(" ");
  }

  /** @param nullable Default: as described, or else `true`. */
  private defineColumn(
    name: string,
    source: TableDescription | undefined,
    rows: readonly Sample[],
    nullable?: boolean,
  ) {
    const described = describedColumn(source, name);
    const isArray = described?.type.kind === "array" && leafType(described.type).kind !== "json";
    if (isArray && (nullable ?? described.nullable)) {
      const { config, log, target } = this.context;
      if (config.nullable_arrays === "array") return columnDefinition({ ...described, name, nullable: false });
      log.warn(
        `the column "${name}" of ${target} is created as JSON text, because an Array cannot be NULL; nullable_arrays=array creates an Array and stores NULL as []`,
      );
    }
    if (described) return columnDefinition({ ...described, name, nullable: nullable ?? described.nullable });
    const type = this.infer(new InferredType(stringRuleOf(this.context, source)), valuesOf(rows, name));
    return columnDefinition({ name, type, nullable: nullable ?? true }, true);
  }

  /** Returns `undefined` if the key is not known yet. */
  private changeKey(source: TableDescription | undefined, rows: readonly Sample[]): readonly string[] | undefined {
    const described = source?.primaryKey ?? [];
    const row = rows.find(({ event }) => event && event.operation !== "truncate");
    if (!row) return described.length > 0 ? described : undefined;
    const key = row.event!.key === undefined ? undefined : sourceKey(row.event, source, row.fields);
    if (!key)
      throw errors.INVALID_CONFIG(
        { target: this.context.target, reason: `${row.event!.table ?? "the source table"} has no primary key` },
        { hint: "add one, or set apply_changes: false to store the events as a log" },
      );
    return described.length === key.size && described.every((name) => key.has(name)) ? described : [...key.keys()];
  }

  /** Widens an inferred column so that it holds its stored values and those of the rows. Returns whether that was necessary. */
  private async widenInferred(
    table: Table,
    column: Column,
    inference: Inference,
    rows: readonly Sample[],
    signal: AbortSignal,
  ): Promise<boolean> {
    const { type, rule } = inference;
    const { name, nullable } = column;
    const values = valuesOf(rows, name);
    if (!values.some((value) => isMisfit(column, inference, value))) return false;
    if (await this.isInSortingKey(table, column, signal)) throw this.cannotWiden(column, inference);

    if (type.kind === "integer" || type.kind === "decimal") {
      const extremes = ["min", "max"].map((extreme) => `toString(ifNull(${extreme}(${quoteName(name)}), 0))`);
      const query = `SELECT [${extremes.join()}] AS _mqb_range FROM ${quoteTable(table.name)}`;
      const [stored] = await this.context.client.objects<{ _mqb_range: string[] }>(query, { signal });
      values.push(...stored!._mqb_range.map((text) => new JsonNumber(text)));
    }
    const wider = this.infer(InferredType.of(type, rule), values);
    try {
      await this.modify(table, columnDefinition({ name, type: wider, nullable }, true), signal);
    } catch (error) {
      throw isAlterForbidden(error) ? this.cannotWiden(column, inference, error) : error;
    }

    const respelled = respellStored(quoteName(name), type, wider);
    if (respelled) await this.alter(table, `UPDATE ${quoteName(name)} = ${respelled} WHERE 1`, signal);
    return true;
  }

  private cannotWiden({ name, type }: Column, { rule }: Inference, cause?: unknown): MqbError {
    const reason = `a value does not fit the inferred type ${type} of the column "${name}", which cannot be widened because it is part of a key`;
    const asText = rule === "cells" ? `, or copy into a new table with ?csv.text=${name} on the CSV source` : "";
    const hint = `create the table yourself with a wider type, such as String${asText}`;
    return errors.INVALID_CONFIG({ target: this.context.target, reason }, { hint, cause });
  }

  private infer(inferred: InferredType, values: readonly JsonValue[]): ColumnType {
    return inferStorable(inferred, values, this.context.client.server.wideDates === 1);
  }
}

function named({ fields, event }: Sample): Sample {
  return { fields: withColumnNames(fields), event };
}

/** Returns the described and sampled fields that need a column. A row with an unusable field adds none, and is rejected. */
function newFields(
  source: TableDescription | undefined,
  rows: readonly Sample[],
  existing: Iterable<string>,
): string[] {
  const known = new Set(existing);
  const described = describedFields(source).filter(isUsable);
  const sampled = new Set<string>();
  for (const { fields } of rows) {
    const added = [...fields.keys()].filter((name) => !known.has(name) && !sampled.has(name));
    const undescribed = added.filter((name) => !described.includes(name)).length;
    if (added.every(isUsable) && (undescribed === 0 || known.size + sampled.size + added.length <= MAX_COLUMNS))
      for (const name of added) sampled.add(name);
  }
  const isDescribed = [...sampled].every((name) => described.includes(name));
  return [...new Set([...(isDescribed ? [] : sampled), ...described])].filter((name) => !known.has(name));
}

/** The keys of a ClickHouse source, unless the route has removed or changed one of their columns. */
export function layoutOf(source: TableDescription | undefined): TableDescription["layout"] {
  const layout = source?.layout;
  if (layout?.system !== "clickhouse") return undefined;
  const isKept = (name: string): boolean => describedColumn(source, name)?.native?.system === layout.system;
  return layout.columns.every(isKept) ? layout : undefined;
}

function fieldsOf(source: TableDescription | undefined): readonly string[] {
  return source?.fields ?? source?.columns.map(({ name }) => name) ?? [];
}

function describedFields(source: TableDescription | undefined): string[] {
  return fieldsOf(source).map(columnName);
}

function isUsable(name: string): boolean {
  return !UNUSABLE_NAME.test(name) && columnName(name) === name;
}

function valuesOf(rows: readonly Sample[], name: string): JsonValue[] {
  return rows.map(({ fields }) => fields.get(name) ?? null);
}

/** Returns the described type if a migration of the source has widened it. */
function outgrown(column: Column, { type }: ColumnDescription): ColumnType | undefined {
  const stored = neutralType(column.type);
  if (stored.kind === "integer" && type.kind === "integer")
    return type.bits > stored.bits && (stored.unsigned || !type.unsigned) ? type : undefined;
  if (stored.kind !== "decimal" || type.kind !== "decimal") return undefined;
  const { precision, scale } = digitsOf(type);
  const isWider = scale >= stored.scale! && precision - scale >= stored.precision! - stored.scale!;
  return isWider && precision > stored.precision! ? type : undefined;
}
