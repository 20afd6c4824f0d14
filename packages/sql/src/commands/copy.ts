import type { Side } from "@mqb/sdk";
import {
  type CopyDefinition,
  type CopyRequest,
  type CopySource,
  type EndpointTraits,
  type RawConfig,
  restartDefault,
  tableTraits,
} from "@mqb/sdk/commands";
import { isStateStore } from "../checkpoint/checkpoint.ts";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import { cursorTable } from "@mqb/sdk/unstable";
import { DEFAULT_SLOT, slotEffect } from "../source/change-capture.ts";
import { dialectFor } from "../connection/database.ts";
import { invalidConfig } from "../errors.ts";
import { writesColumns } from "../sink/mode.ts";

const TABLE_TOKEN = `\${metadata:${CHANGE_METADATA.table}}`;
const FILE_PER_TABLE = `'export/?format=csv' or 's3://bucket/\${metadata:table}/?format=csv'`;
const OMITTED_COLUMNS =
  "if the outbox has a payload column, the target gets none of its other columns; add one with '|edit?set.NAME=${metadata:NAME}', or save all in file:NAME.jsonl";
const FOLLOW_REMEDY = "set cursor_column to a column whose values increase, such as id or updated_at";

export function traits(written: RawConfig, side: Side): EndpointTraits {
  const { url, table, tables } = written;
  const common = tableTraits(table, url);

  if (side === "output")
    return {
      ...common,
      // A statement of the user may store the whole payload.
      content: written["insert_query"] == null ? "records" : "bytes",
      manyTables: table == null,
    };

  if (written["publication"] != null) return { ...common, content: "changes", name: undefined };
  if (tables == null) return common;
  return { ...common, manyTables: true, name: String(tables).includes(".") ? undefined : TABLE_TOKEN };
}

/** The defaults of `mqb copy`. A target also has those of every URI, which are in `outputDefaults`. */
export const copy: CopyDefinition = {
  source(options, request) {
    const written = withStandardReads(options, request);
    if (written["publication"] != null) return changes(written);
    if (written["table"] == null && written["query"] == null) return severalTables(options, request);
    if (written["outbox_order"] != null) return outbox(written, request);
    const isQueue = written["delete_after_read"] === true || written["select_query"] != null;
    if (isQueue && written["cursor_column"] == null) return queue(options, request);
    const config = { ...written, ...(request.last !== undefined && { last: request.last }) };
    return written["cursor_column"] == null ? scan(config, request) : cursor(config, request);
  },
  target(written, request) {
    const { peer, isSourceStored } = request;
    const isNamed = ["table", "insert_query", "lookup_query", "apply_changes"].some((name) => written[name] != null);
    const table = isNamed || isSameDatabase(written, peer) || peer.manyTables ? undefined : peer.name;
    const named = table === undefined ? written : withTable(written, table);
    const config = withStandardValues({ ...columnDefaults(named, request), ...named }, request);
    const dialect = dialectFor(written["url"], request.service);
    const passesSequences = dialect.reconcileSequences !== undefined && written["lookup_query"] == null;
    // A remote sender could exhaust a sequence with one large key.
    return { config: isSourceStored && passesSequences ? { advance_sequences: true, ...config } : config };
  },
  canApplyChanges: writesColumns,
  deadLetter: (written, request) => ({ config: withStandardValues(written, request) }),
  lookup: (written, request) => ({ config: withStandardValues(written, request) }),
};

/** Adds `value_format` to an endpoint that reads rows, if its database has more than one form of a value. */
function withStandardReads(written: RawConfig, { service }: CopyRequest): RawConfig {
  return dialectFor(written["url"], service).formatsValues ? withStandardFormat(written) : written;
}

/** Adds `value_format` to an output, unless it stores whole payloads. */
function withStandardValues(written: RawConfig, request: CopyRequest): RawConfig {
  if (written["lookup_query"] != null) return withStandardReads(written, request);

  const storesPayloads = written["table"] != null && (written["columns"] ?? written["insert_query"]) == null;
  return storesPayloads ? written : withStandardFormat(written);
}

/** The default of `value_format` in the short form. */
export function withStandardFormat(written: RawConfig): RawConfig {
  return { ...written, value_format: written["value_format"] ?? "standard" };
}

/** `schema` qualifies the name that is taken from the source, as it does one that is written. */
function withTable({ schema, ...written }: RawConfig, table: string): RawConfig {
  return { ...written, table: schema == null ? table : `${schema}.${table}` };
}

function columnDefaults(config: RawConfig, { peer, sameType, overwrite, isSourceStored }: CopyRequest): RawConfig {
  if (config["columns"] !== "detect") return {};
  const replaces = overwrite || config["load_mode"] === "replace";
  // ALTER TABLE would wait for a query that reads the same table.
  const mayReadTarget = sameType?.["query"] != null && isSameDatabase(config, peer);
  const addsColumns = replaces && isSourceStored && config["auto_create_table"] === true && !mayReadTarget;
  if (config["table"] == null) return addsColumns ? { add_columns: "auto" } : {};
  return { fill_columns: true, ...(addsColumns && { add_columns: "auto" }) };
}

/** A database without a table stands for all its tables, if the target can keep them apart. */
function severalTables(written: RawConfig, request: CopyRequest): CopySource {
  const { peer, drain } = request;
  const {
    name,
    namespaces,
    snapshotEndpoint: endpoint,
    formatsSnapshots,
  } = dialectFor(written["url"], request.service);
  const isDatabase = peer.storage === "database" && peer.manyTables === true;
  if (written["tables"] == null && (!peer.manyTables || isSameDatabase(written, peer))) {
    const all = peer.storage === "files" ? `write one file per table, as in ${FILE_PER_TABLE}` : "tables=* for all";
    throw invalidConfig("the source names no table", { hint: `add table=NAME or query=SELECT …, or ${all}` });
  }
  const cannotFollow =
    endpoint === undefined ? `name one table, and ${FOLLOW_REMEDY}` : `write ${name}-cdc://…?tables=*`;
  if (drain === false)
    throw invalidConfig("--follow is not possible: the tables are read once", { hint: cannotFollow });
  const selected = { tables: namespaces === "schemas" ? "*.*" : "*", ...written };
  const config = formatsSnapshots ? withStandardFormat(selected) : selected;
  requireFilePerTable(config, request);
  return {
    ...(endpoint === undefined ? { config } : { endpoint, config: { ...config, consume: "snapshot" } }),
    starts: "the first row of each table",
    ends: "the last row of the last table",
    endsByDefault: true,
    isStored: true,
    ...(peer.storage === "files" && !hasFilePerTable(peer) && { notice: "a table without rows gets no file" }),
    ...(isDatabase && {
      notice:
        "tables are read with their primary keys; views, defaults, auto-increments, other indexes and constraints are not copied",
    }),
  };
}

/** @throws A `config` error if the rows of several tables would be mixed in files that do not name their table. */
export function requireFilePerTable(config: RawConfig, { peer, steps, uri }: CopyRequest): void {
  const isSeveral = /[*,]/.test(String(config["tables"])) && !uri.scheme.endsWith("cdc");
  const isSeparated = peer.content === "envelopes" || peer.manyTables || steps.storesMetadata;
  if (isSeveral && peer.storage === "files" && !isSeparated)
    throw invalidConfig("the rows of several tables would be mixed in the target", {
      hint: `write one file per table, as in ${FILE_PER_TABLE}`,
    });
}

/** A local file is created even for an empty table, unlike an object or a folder. */
function hasFilePerTable({ content, manyTables, localPath }: EndpointTraits): boolean {
  if (content === "envelopes") return true;
  if (!manyTables || localPath === undefined) return false;
  return !(localPath.includes(TABLE_TOKEN) && localPath.endsWith("/"));
}

function isSameDatabase(written: RawConfig, peer: EndpointTraits): boolean {
  return peer.location === traits(written, "output").location;
}

function scan(config: RawConfig, { peek }: CopyRequest): CopySource {
  const isQuery = config["query"] != null;
  if (peek && config["peek"] === false) throw invalidConfig("--peek cannot be combined with peek=false");
  return {
    config: isQuery ? config : { peek: true, ...config },
    starts: "the first row",
    ends: "the last row",
    endsByDefault: true,
    isStored: true,
    honorsLast: true,
    ...(config["peek"] !== false && {
      cannotFollow: isQuery ? `create a view, name it as table, and ${FOLLOW_REMEDY}` : FOLLOW_REMEDY,
    }),
  };
}

function cursor(config: RawConfig, request: CopyRequest): CopySource {
  const { table, cursor_id: id, checkpoint_store: store } = config;
  const isExternal = isStateStore(store);
  const location = store ?? cursorTable(String(table));
  return {
    config: config["last"] == null ? { cursor_nulls: "auto", ...restartDefault(config, request), ...config } : config,
    starts: request.resume || id != null ? "after the stored position" : "the smallest value of the cursor",
    ends: "the greatest value that existed at the start",
    endsByDefault: true,
    isStored: true,
    honorsLast: true,
    effect: isExternal
      ? false
      : `stores its position in the table ${location} of the source database; checkpoint_store=position.json keeps it in a file instead`,
  };
}

function outbox(written: RawConfig, { peek, peer, steps }: CopyRequest): CopySource {
  const config = peek ? { ...written, peek } : written;
  const source: CopySource = {
    config,
    starts: "the first row in the order of outbox_order",
    ends: "the last row that existed at the start",
    endsByDefault: true,
    effect: `deletes the rows that it copies from the table ${written["table"]}`,
    deletes: true,
  };
  if (config["peek"] === true) return { ...source, cannotFollow: "set cursor_column instead of outbox_order" };

  const storesOnlyPayloads = peer.storage !== undefined && peer.content !== "envelopes" && !steps.storesMetadata;
  if (!storesOnlyPayloads) return { ...source, movesRecords: true };
  return { ...source, movesRecords: true, notice: OMITTED_COLUMNS };
}

function queue(written: RawConfig, { peek }: CopyRequest): CopySource {
  if (peek && written["select_query"] != null)
    throw invalidConfig("--peek cannot be combined with select_query, which may change rows", {
      hint: "read the rows with query=SELECT …",
    });
  const config = peek ? { ...written, peek } : written;
  return {
    config,
    starts: "the oldest row",
    ends: "the last row that existed at the start",
    endsByDefault: true,
    effect:
      written["delete_after_read"] === true
        ? `deletes the rows that it copies from the table ${written["table"]}`
        : `runs select_query, which may change the rows of the table ${written["table"]}`,
    deletes: written["delete_after_read"] === true,
    movesRecords: written["delete_after_read"] === true && config["peek"] !== true,
    ...(config["peek"] === true && { cannotFollow: "set cursor_column=id instead of delete_after_read" }),
  };
}

function changes(config: RawConfig): CopySource {
  const publication = config["create_publication"] === true ? String(config["publication"]) : undefined;
  return {
    config,
    starts: "the position of the replication slot",
    ends: "the end of the log at the start",
    effect: slotEffect(String(config["slot_name"] ?? DEFAULT_SLOT), publication),
  };
}
