/** Implements `key`. A ReplacingMergeTree that is ordered by the key keeps the row that was inserted last. */
import type { JsonObject } from "@mqb/json";
import {
  type ConnectorContext,
  errors,
  type MessagePart,
  type MqbError,
  type OutputCapabilities,
  sessionKey,
  templateParts,
} from "@mqb/sdk";
import { checkUniqueId, type TableDescription } from "@mqb/sdk/tables";
import { describeTable, loadEngine, loadLayout } from "./catalog.ts";
import type { Client } from "./client.ts";
import { columnName } from "./column-names.ts";
import { type Config, keyNames } from "./config.ts";
import type { Table } from "./table.ts";

/** The tables for which the route has seen a row with a version. It survives reconnects. */
const VERSIONED_TABLES = sessionKey<Set<string>>("tables with versioned rows");
const MAX_TABLES = 10_000;

/** The parts of a message that choose and fill its row. */
export function idempotenceOf({ key, columns, table }: Config): OutputCapabilities["idempotent"] {
  if (key == null) return false;
  const partsOf = (name: string): MessagePart[] => (columns ? templateParts(columns[name]) : [`payload:${name}`]);
  return {
    key: [...keyNames(key).flatMap(partsOf), ...templateParts(table)],
    values: columns ? templateParts(...Object.values(columns)) : ["payload"],
  };
}

/**
 * Checks that a table replaces rows by `key`.
 * @param appliesChanges The sink fills the version column of a table that is made for change events.
 * @returns The table's version column, if each row must have it.
 * @throws `INVALID_CONFIG`
 */
export async function checkKeyedTable(
  { client, config, target }: { readonly client: Client; readonly config: Config; readonly target: string },
  name: string,
  appliesChanges: boolean,
  signal: AbortSignal,
): Promise<string | undefined> {
  const key = keyNames(config.key).map(columnName);
  const columns = await describeTable(client, name, signal);
  const { engine, isReplacing, sortingKey, version, versioning } = await loadEngine(client, name, columns, signal);
  if (!isReplacing) throw cannotReplace(target, key, `its engine is ${engine}`);
  if (sortingKey.length !== key.length || !key.every((column) => sortingKey.includes(column)))
    throw cannotReplace(target, key, `it is ordered by (${sortingKey.join(", ")})`);

  // Rows replace each other only within a partition.
  const other = (await loadLayout(client, name, signal))?.columns.find((column) => !key.includes(column));
  if (other !== undefined) throw cannotReplace(target, key, `it is partitioned by the column "${other}"`);
  if (version === undefined || (appliesChanges && versioning)) return undefined;

  const isComputed = columns.find((column) => column.name === version)?.default_type === "MATERIALIZED";
  const isUnmapped = config.columns != null && !Object.hasOwn(config.columns, version);
  // The layout for change events has a version that only the sink can fill.
  const isOfEvents = versioning !== undefined && /^(?:_mqb)?_version$/.test(version);
  if (isComputed || isUnmapped || isOfEvents) throw lacksVersion(target, key, version);
  return version;
}

function cannotReplace(target: string, key: readonly string[], cause: string): MqbError {
  return errors.INVALID_CONFIG(
    { target, reason: `it does not replace rows by the key (${key.join(", ")}), because ${cause}` },
    { hint: `write to a new table with ENGINE = ReplacingMergeTree ORDER BY (${key.join(", ")})` },
  );
}

function lacksVersion(target: string, key: readonly string[], version: string): MqbError {
  return cannotReplace(target, key, `it keeps the row with the greatest "${version}", which the rows lack`);
}

/** Checks the tables and rows of one connection against `key`. */
export class UpsertKey {
  private readonly context: ConnectorContext<Config, Client>;
  private readonly appliesChanges: boolean;
  private readonly fields: readonly string[];
  /** For each checked table, the version column that its rows must have. */
  private readonly versions = new Map<string, string | undefined>();

  constructor(context: ConnectorContext<Config, Client>, appliesChanges: boolean) {
    this.context = context;
    this.appliesChanges = appliesChanges;
    this.fields = keyNames(context.config.key);
  }

  /** @throws `REJECTED` if a field of the key is missing or null. Such a row must not choose the types of a new table. */
  requireKey(row: JsonObject): void {
    const problem = this.missing(row, this.fields);
    if (problem) throw problem;
  }

  /**
   * Checks a table before its first rows are written, and then whether these rows can have its version column.
   * @throws `INVALID_CONFIG` if the table does not replace them by the key.
   */
  async checkTable(
    name: string,
    source: TableDescription | undefined,
    rows: readonly { readonly fields: JsonObject }[],
    signal: AbortSignal,
  ): Promise<void> {
    const { session, target } = this.context;
    if (!this.versions.has(name)) {
      if (this.versions.size >= MAX_TABLES) this.versions.clear();
      this.versions.set(name, await checkKeyedTable(this.context, name, this.appliesChanges, signal));
      if (source && !this.appliesChanges) this.warnOfSharedKeys(source);
    }

    // Once a row has had a version, a row without one is at fault, and not the table.
    const version = this.versions.get(name);
    if (version === undefined) return;
    const versioned = session.ensure(VERSIONED_TABLES, () => new Set());
    if (rows.some(({ fields }) => fields.has(version))) versioned.add(name);
    if (!versioned.has(name)) throw lacksVersion(target, this.fields, version);
  }

  /** Returns why a converted row has no key or no version. An empty cell, for example, has become null by now. */
  validate(table: Table, row: JsonObject): MqbError | undefined {
    const version = this.versions.get(table.name);
    const problem = this.missing(row, this.fields.map(columnName));
    return problem ?? (version === undefined ? undefined : this.missing(row, [version], "version"));
  }

  /** The server would store the column's default, and so merge unrelated rows. */
  private missing(row: JsonObject, names: readonly string[], role: "key" | "version" = "key"): MqbError | undefined {
    const name = names.find((field) => row.get(field) == null);
    if (name === undefined) return undefined;
    return errors.REJECTED(
      { target: this.context.target, reason: `the ${role} field "${name}" is ${row.has(name) ? "null" : "missing"}` },
      { hint: `give it a value with the step '|edit?compute.${name}=EXPRESSION'` },
    );
  }

  private warnOfSharedKeys(source: TableDescription): void {
    const { log, target } = this.context;
    const remedy = `use the source's key (${source.primaryKey.join(", ")})`;
    const id = { option: "key", fields: this.fields, remedy, appliesChanges: false };
    const warning = checkUniqueId(id, source, this.context);
    if (warning !== undefined) log.warn(`${target}: ${warning}`);
  }
}
