import {
  type CheckContext,
  defineEndpoint,
  type EndpointHints,
  type InputCapabilities,
  type OutputCapabilities,
} from "@mqb/core/plugin";
import { withLogin } from "@mqb/net/unstable";
import { codeOf, resumeCursor } from "@mqb/sdk";
import { isRoutePosition, type RawConfig, type RetainedLog, withOverwrite } from "@mqb/sdk/commands";
import { CHANGE_METADATA, JSON_NULLS } from "@mqb/sdk/tables";
import { changeCapabilities, changesOf, slotFor } from "./source/change-capture.ts";
import { check } from "./check/check.ts";
import { isStateStore } from "./checkpoint/checkpoint.ts";
import { keyNames, type SqlxConfig, sqlxSchema } from "./options/config.ts";
import { copy, traits } from "./commands/copy.ts";
import { errors, invalidConfig } from "./errors.ts";
import { identity, restartWarning, tableLocation } from "./identity.ts";
import { CURSOR_KEY, TABLE_KEY } from "./metadata.ts";
import { openCheckpoint, openInput } from "./source/open-input.ts";
import { openOutput } from "./sink/open-output.ts";
import { probe } from "./commands/probe.ts";
import { ROUTE_SOURCE } from "./route-source.ts";
import { OVERWRITES, replayCapabilities, replayEffect } from "./sink/idempotence.ts";
import {
  changeModeOf,
  followsSourceTables,
  isLoad,
  isTemplated,
  storedPositionsOf,
  writesColumns,
} from "./sink/mode.ts";
import { openBacklog } from "./source/backlog.ts";
import { STATE_TABLE } from "./state/state-store.ts";
import { isOutbox, isQueue } from "./statement/select.ts";
import { outputDefaults } from "./options/uri.ts";
import { withValueFormat } from "./options/value-format.ts";

/** The endpoint for all SQL databases. The URL's scheme selects the driver. */
export const sqlx = defineEndpoint<SqlxConfig>({
  description: "SQL tables: exports, cursors, queues, inserts, upserts, mirrors and lookups",
  schema: sqlxSchema,
  aliases: ["sqlite", "postgres", "postgresql", "mysql", "mariadb"],
  aliasConfig: (written, side) =>
    side === "output" ? { ...outputDefaults(Object.keys(written)), ...written } : written,
  shared: true,
  reserve(config, context) {
    const source = ROUTE_SOURCE.of(context);
    source.url = config.url;
    if (isOutbox(config) && !config.peek) source.outbox = tableLocation(config, context);
  },
  input: {
    capabilities: inputCapabilities,
    readOnly: true,
    hints: (config) => ({ ...scalingOf(config), messaging: { destination: config.table } }),
    async open(config, context) {
      const changes = changesOf(config, context.service);
      if (changes) return changes.capture.open(changes.settings, context);
      return openInput(withValueFormat(config, context.routeOutput), context);
    },
  },
  output: {
    capabilities: outputCapabilities,
    hints: (config) => ({
      messaging: { destination: config.table },
      batchedReplies: config.lookup_query != null,
      // Each batch is one transaction.
      ...((config.columns === "detect" || followsSourceTables(config)) && { defaultBatchSize: 8192 }),
    }),
    open(config, context) {
      // Outside a route, the sink is the whole output.
      const routeOutput = context.routeOutput ?? { appliesChanges: changeModeOf(config, context) === "apply" };
      return openOutput(withValueFormat(config, routeOutput), context);
    },
  },
  check,
  openBacklog(config, context) {
    const changes = changesOf(config, context.service);
    return changes ? changes.capture.openBacklog(changes.settings, context) : openBacklog(config, context);
  },
  async pin(config, context) {
    const changes = changesOf(config, context.service);
    await changes?.capture.pin(changes.settings, context);
  },
  commands: {
    copy,
    traits,
    checkpoint(config, context) {
      const changes = changesOf(config, context.service);
      return changes ? changes.capture.checkpoint(changes.settings, context) : openCheckpoint(config, context);
    },
    async probe(config, context) {
      const changes = context.side === "input" ? changesOf(config, context.service) : undefined;
      return changes ? changes.capture.probe(changes.settings, context) : probe(config, context);
    },
    stateStore,
    deadLetterStore,
    replayEffect,
    withOverwrite,
    identity,
    restartWarning,
    resume(options, id, store) {
      if (id === undefined) return resumeCursor(options, id);
      // A replication slot stores its own position.
      if (options["publication"] != null) return { slot_name: slotFor(id), ...options };
      // A queue needs no position, because its rows record what was read.
      if (options["cursor_column"] == null && isRoutePosition(id)) return options;
      if (options["cursor_column"] == null)
        throw invalidConfig("this source cannot resume: only a cursor has a position; set table and cursor_column");
      return resumeCursor(options, id, store);
    },
  },
});

function stateStore({ url, username, password, tls }: RawConfig): string | undefined {
  // The URL of a store cannot express the TLS settings, and must not connect without them.
  if (typeof url !== "string" || tls != null) return undefined;
  return `${withLogin(url, username, password)}${url.includes("?") ? "&" : "?"}table=${STATE_TABLE}`;
}

function deadLetterStore(config: SqlxConfig, suffix: string): RetainedLog | string {
  const { url, username, password, tls, table } = config;
  if (table == null || isTemplated(config)) return "it does not name one table";
  const name = table.replace(/"?$/, (quote) => suffix.replace(".", "_") + quote);
  const input = { url, username, password, tls, table: name, value_format: "standard" };
  return {
    input: { ...input, peek: true },
    output: { ...input, columns: "auto", auto_create_table: true },
    isMissing: (error) => [errors.NO_TABLE.code, "MQB_SQLITE_NOT_FOUND"].includes(codeOf(error) ?? ""),
    payloadOnly: true,
  };
}

function inputCapabilities(config: SqlxConfig, { drain }: CheckContext): Partial<InputCapabilities> {
  if (config.publication != null) return changeCapabilities({ hasSnapshot: false });
  if (isOutbox(config)) return outboxCapabilities(config);
  const isCursor = config.cursor_column != null;
  return {
    redelivery: "durable",
    orderedCommit: isCursor,
    order: inputOrder(config),
    replies: false,
    stableIds: false,
    positions: isCursor ? "replayable" : "none",
    tracksPositions: isCursor && config.cursor_id != null,
    originKeys: isCursor ? [TABLE_KEY, CURSOR_KEY] : [],
    metadataKeys: [JSON_NULLS, ...(config.tables == null ? [] : [CHANGE_METADATA.operation, CHANGE_METADATA.table])],
    changes: config.tables != null,
    insertsOnly: config.tables != null,
    bounded: true,
    advances: isCursor ? config.cursor_id != null : isQueue(config) && !config.peek,
    rereadsRows: isCursor && (config.cursor_id != null || !drain),
    cursorColumn: config.cursor_column ?? undefined,
  };
}

function outboxCapabilities({ peek }: SqlxConfig): Partial<InputCapabilities> {
  return {
    redelivery: "durable",
    orderedCommit: true,
    keepsOrder: "is an outbox",
    // Only a relay stores the salt of the ids.
    stableIds: !peek,
    metadataKeys: ["*"],
    bounded: true,
    advances: !peek,
  };
}

function inputOrder(config: SqlxConfig): InputCapabilities["order"] {
  if (config.peek) return "kept";
  // Only the statement knows which leases belong to its rows, and how long they last.
  if (config.select_query != null) return /\blocked_until\b/i.test(config.select_query) ? "none" : "single-reader";
  return isQueue(config) ? "single-reader" : "kept";
}

function outputCapabilities(config: SqlxConfig, context: CheckContext): OutputCapabilities {
  const replies = config.lookup_query != null;
  const appliesChanges = changeModeOf(config, context) === "apply";
  const storesPositions = storedPositionsOf(config, context);
  const load = isLoad(config, context) ? { setting: "load_mode: replace", replaces: true } : undefined;
  const overwrites = OVERWRITES.test(config.insert_query ?? "") || config.on_conflict === "update";
  // With `exactly_once`, `idempotent` names the position, and so does not reveal that rows are replaced.
  const hidesKey = config.exactly_once && isUpsert(config);
  const isSequential =
    (storesPositions ?? load) !== undefined ||
    appliesChanges ||
    config.columns === "detect" ||
    followsSourceTables(config);
  return {
    appliesChanges,
    completesUpdates: appliesChanges,
    ...(context.routeInput?.changes && writesColumns(config) && { writesChangesToColumns: true }),
    confirms: true,
    // A statement can bind metadata.
    payloadOnly: config.insert_query == null,
    replies,
    // With concurrent batches, an older value could overwrite a newer one.
    ordered: !replies && (isUpsert(config) || isSequential || overwrites),
    keepsOrder: (overwrites || hidesKey) && !replies ? "changes existing rows" : undefined,
    ...replayCapabilities(config, context, appliesChanges),
    storesPositions,
    load,
    unsafeBufferReuse: true,
  };
}

function isUpsert({ columns, key, on_conflict }: SqlxConfig): boolean {
  return columns != null && (keyNames(key).length > 0 || on_conflict === "update");
}

function scalingOf(config: SqlxConfig): EndpointHints {
  if (config.publication != null) return { scaling: "standby" };
  if (config.cursor_column != null) {
    const checkpointStore = isStateStore(config.checkpoint_store) ? config.checkpoint_store : undefined;
    return config.cursor_id == null ? {} : { scaling: "standby", checkpointStore };
  }
  if (isOutbox(config)) return config.peek ? {} : { scaling: "standby" };
  return config.delete_after_read && isQueue(config) && !config.peek ? { scaling: "shared" } : {};
}
