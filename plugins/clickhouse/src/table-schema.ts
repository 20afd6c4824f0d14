import { JsonNumber, type JsonObject, type JsonValue } from "@mqb/json";
import { type ConnectorContext, errors, sessionKey } from "@mqb/sdk";
import {
  type ChangeEvent,
  type ColumnDescription,
  type ColumnType,
  InferredType,
  sourceKey,
  type TableDescription,
  valueFitsInferred,
} from "@mqb/sdk/tables";
import { creationLog } from "@mqb/sdk/unstable";
import { loadEngine } from "./catalog.ts";
import { type Client, quoteName, quoteString, quoteTable } from "./client.ts";
import { columnDefinition, leafType, neutralType } from "./column-types.ts";
import { type Config, targetOf } from "./config.ts";
import { safeKey } from "./foreign-sql.ts";
import { type Column, inferredType, type Table } from "./table.ts";
import { describedColumn, UNNAMED_COLUMN } from "./write-values.ts";

/** Whether the route may alter each table that is known to exist. It survives reconnects. */
const OWNED_TABLES = sessionKey<Map<string, boolean>>("owned tables");
/** The comment of a table that was created for change events. Such a table outlives the route. */
const CHANGES_MARK = "mqb:changes";
const MAX_TABLES = 10_000;
/** Payloads control the field names. */
const MAX_COLUMNS = 1000;
const MAX_NAME_BYTES = 200;
const UNUSABLE_NAME = /^_(?:row_exists|block_number|block_offset)$|\0|\p{Surrogate}/u;

/** A row as the input delivered it. */
export interface Sample {
  readonly fields: JsonObject;
  readonly event?: ChangeEvent | undefined;
}

/**
 * Implements `auto_create_table`: creates a table from the input's description and the values of the fields that it lacks, and
 * adds and widens columns. A table is checked once per route, so one that is dropped later is an environment fault. Only
 * owned tables are altered: those that this route created, and those that any route created for change events.
 */
export class TableSchema {
  private readonly context: ConnectorContext<Config, Client>;
  private readonly appliesChanges: boolean;
  private readonly owned: Map<string, boolean>;

  constructor(context: ConnectorContext<Config, Client>, appliesChanges: boolean) {
    this.context = context;
    this.appliesChanges = appliesChanges;
    this.owned = context.session.ensure(OWNED_TABLES, () => new Map());
  }

  isOwned(name: string): boolean {
    return this.owned.get(name) === true;
  }

  /** Creates a missing table. Returns `false` if neither the description nor a row has a column for it. */
  async ensure(name: string, source: TableDescription | undefined, rows: readonly Sample[], signal: AbortSignal) {
    const { client, config, log } = this.context;
    if (this.owned.has(name)) return true;
    const [found] = await client.objects<{ result: number }>(`EXISTS TABLE ${quoteTable(name)}`, { signal });
    let isOwned = true;
    if (found?.result)
      isOwned = this.appliesChanges && (await loadEngine(client, name, [], signal)).comment === CHANGES_MARK;
    else {
      const definition = this.definition(source, rows);
      if (definition === undefined) return false;
      await client.rows(`CREATE TABLE IF NOT EXISTS ${quoteTable(name)} ${definition}`, { signal });
      creationLog(log).info(`created ${targetOf({ ...config, table: name })} ${definition}`);
    }
    if (this.owned.size < MAX_TABLES) this.owned.set(name, isOwned);
    return true;
  }

  /** Adds and widens the columns of an owned table for these rows. Returns whether it changed anything. */
  async evolve(table: Table, source: TableDescription | undefined, rows: readonly Sample[], signal: AbortSignal) {
    const { client, log, target } = this.context;
    const alter = (action: string) =>
      client.rows(`ALTER TABLE ${quoteTable(table.name)} ${action}`, { signal, settings: { alter_sync: "1" } });
    const added = table.skipsUnknownFields ? [] : newFields(source, rows, table.columns.keys());
    for (const name of added) {
      const definition = this.defineColumn(name, source, rows, true);
      await alter(`ADD COLUMN IF NOT EXISTS ${definition}`);
      log.info(`added the column ${definition} to ${target}; it is NULL in existing rows`);
    }
    let isChanged = added.length > 0;
    for (const column of table.columns.values()) {
      const described = describedColumn(source, column.name);
      const type = described ? outgrown(column, described) : await this.widened(table, column, source, rows, signal);
      // A key of another type would sort differently.
      if (!type || (await loadEngine(client, table.name, [], signal)).sortingKey.includes(column.name)) continue;
      const definition = columnDefinition({ name: column.name, type, nullable: column.nullable }, !described);
      await alter(`MODIFY COLUMN ${definition}`);
      log.warn(`changed a column of ${target} to ${definition}, because a value did not fit`);
      isChanged = true;
    }
    return isChanged;
  }

  private definition(source: TableDescription | undefined, rows: readonly Sample[]): string | undefined {
    const { routeInput, target } = this.context;
    const unusable = describedFields(source).find((name) => !isUsable(name));
    if (unusable !== undefined)
      throw errors.INVALID_CONFIG(
        { target, reason: `the field ${JSON.stringify(unusable.slice(0, 100))} cannot be the name of a column` },
        { hint: "rename it with a transform middleware" },
      );
    const hasEvents = routeInput?.changes === true || rows.some(({ event }) => event);
    const isVersioned = hasEvents && this.appliesChanges;
    // A log of changes has many rows per key.
    const plainKey = hasEvents ? [] : (source?.primaryKey ?? []);
    const key = isVersioned ? this.changeKey(source, rows) : plainKey;
    const names = newFields(source, rows, []);
    // Without rows, the fields that a partial description lacks would never get their columns.
    if (!key || names.length === 0 || (rows.length === 0 && source?.partial)) return undefined;
    const missing = key.find((name) => !names.includes(name));
    if (missing !== undefined)
      throw errors.INVALID_CONFIG(
        { target, reason: `the rows have no field for the key column "${missing}"` },
        { hint: "keep the key columns in the route's middlewares" },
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
    const order = `ORDER BY tuple(${key.map(quoteName).join(", ")})`;
    // A cursor reads an updated row again. Without a version, the row that was inserted last wins.
    const plainEngine = routeInput?.rereadsRows && key.length > 0 ? "ReplacingMergeTree" : "MergeTree";
    if (!isVersioned) return `(${columns.join(", ")}) ENGINE = ${plainEngine} ${this.sourceKeys(source) ?? order}`;
    const [version, deleted] = ["_version", "_deleted"].map((name) => (names.includes(name) ? `_mqb${name}` : name));
    const engine = `ReplacingMergeTree(${version}, ${deleted}) ${order} COMMENT ${quoteString(CHANGES_MARK)}`;
    return `(${columns.join(", ")}, ${version} UInt128, ${deleted} UInt8) ENGINE = ${engine}`;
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
    const type = infer(new InferredType(source?.untyped === true), valuesOf(rows, name));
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

  /** Returns a type for an inferred column that holds its stored values and those of the rows, if it needs one. */
  private async widened(
    table: Table,
    column: Column,
    source: TableDescription | undefined,
    rows: readonly Sample[],
    signal: AbortSignal,
  ): Promise<ColumnType | undefined> {
    const type = inferredType(column);
    // In a one-time load, another value in a boolean column is more likely a mistake than a new schema.
    if (!type || (type.kind === "boolean" && !this.appliesChanges)) return undefined;
    const untyped = source?.untyped === true;
    const typeWith = (values: readonly JsonValue[]): ColumnType => infer(InferredType.of(type, untyped), values);
    const values = valuesOf(rows, column.name).filter(
      (value) => !valueFitsInferred(type, untyped, value) && canWiden(type, typeWith([value])),
    );
    if (values.length === 0) return undefined;
    if (type.kind === "integer" || type.kind === "decimal") {
      const extremes = ["min", "max"].map((name) => `toString(ifNull(${name}(${quoteName(column.name)}), 0))`);
      const query = `SELECT [${extremes.join()}] AS _mqb_range FROM ${quoteTable(table.name)}`;
      const [stored] = await this.context.client.objects<{ _mqb_range: string[] }>(query, { signal });
      values.push(...stored!._mqb_range.map((text) => new JsonNumber(text)));
    }
    const wider = typeWith(values);
    return canWiden(type, wider) ? wider : undefined;
  }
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

function describedFields(source: TableDescription | undefined): string[] {
  return (source?.fields ?? source?.columns.map(({ name }) => name) ?? []).map((name) => name || UNNAMED_COLUMN);
}

function isUsable(name: string): boolean {
  return !UNUSABLE_NAME.test(name) && Buffer.byteLength(name) <= MAX_NAME_BYTES;
}

function valuesOf(rows: readonly Sample[], name: string): JsonValue[] {
  return rows.map(({ fields }) => fields.get(name) ?? null);
}

function infer(sample: InferredType, values: readonly JsonValue[]): ColumnType {
  for (const value of values) sample.addValue(value);
  return sample.type;
}

/** Whether ClickHouse converts stored values from one inferred type to the other without changing them. */
function canWiden(from: ColumnType, to: ColumnType): boolean {
  // It trims a fraction, so the version 1.10 would no longer be the same string.
  if (to.kind === "string") return from.kind !== "decimal" || from.scale === 0;
  return to.kind === "decimal" || (to.kind === "json" && from.kind !== "date");
}

/** Returns the described type if a migration of the source has widened it. */
function outgrown(column: Column, { type }: ColumnDescription): ColumnType | undefined {
  const stored = neutralType(column.type);
  if (stored.kind === "integer" && type.kind === "integer")
    return type.bits > stored.bits && (stored.unsigned || !type.unsigned) ? type : undefined;
  if (stored.kind !== "decimal" || type.kind !== "decimal") return undefined;
  const { precision = 0, scale = 0 } = type;
  const isWider = scale >= stored.scale! && precision - scale >= stored.precision! - stored.scale!;
  return isWider && precision > stored.precision! ? type : undefined;
}
