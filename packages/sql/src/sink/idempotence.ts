import type { ReplayHazard } from "@mqb/core/plugin";
import {
  type CheckContext,
  type InputCapabilities,
  type MessagePart,
  type OutputCapabilities,
  templateParts,
} from "@mqb/sdk";
import type { ReplayEffect } from "@mqb/sdk/commands";
import { tokenPart } from "@mqb/sdk/unstable";
import { keyNames, type SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import { invalidConfig } from "../errors.ts";
import { conflictHandling, isReadOnly } from "../statement/conflict.ts";
import { parseStatement, type Statement } from "../statement/parse.ts";
import { parseTableName } from "../options/table-name.ts";
import { changeModeOf, writesColumns } from "./mode.ts";

/** Matches statements that may change existing rows. A false positive costs concurrency, and a replay needs `--force`. */
export const OVERWRITES = /\b(?:update|delete|merge|replace(?!\s*\())\b/i;

const NO_KEY: ReplayHazard = {
  reason: "has no key, so a crash can repeat rows",
  summary: "no key, so a crash can repeat rows",
  remedy: "set key",
};
const NO_POSITION_OR_KEY: ReplayHazard = { ...NO_KEY, remedy: "set key, or exactly_once: true" };
/** Whether the source has a key is known only when it opens. */
const SOURCE_KEY: ReplayHazard = {
  reason: "may write a row again after a crash, which is harmless if it has the source's key",
  summary: "a crash can repeat writes",
};
const UNVERIFIED: ReplayHazard = {
  reason: "has an insert_query that is idempotent only if it fills a unique key of the table",
  remedy: "set required_delivery: effectively_once, which verifies that at startup",
};

/** What a replay does to the target of a valid output configuration. */
export function replayCapabilities(
  config: SqlxConfig,
  { tables, routeInput }: CheckContext,
  appliesChanges: boolean,
): Pick<OutputCapabilities, "idempotent" | "hazard" | "readOnly"> {
  if (config.lookup_query != null)
    return { idempotent: false, readOnly: isReadOnly(parseStatement(config.lookup_query, "lookup_query")) };
  // The rows of a snapshot have no position.
  if (config.exactly_once && routeInput?.positions !== "transient") return { idempotent: { key: ["position"] } };
  if (config.insert_query == null) {
    const couldStorePositions = routeInput?.tracksPositions && routeInput.positions !== "transient";
    if (config.columns == null || keyNames(config.key).length === 0) {
      const hazard = couldStorePositions ? NO_POSITION_OR_KEY : NO_KEY;
      const usesSourceKey = appliesChanges || routeInput?.rereadsRows;
      return { idempotent: false, hazard: usesSourceKey ? { ...hazard, ...SOURCE_KEY } : hazard };
    }
    const key = keyNames(config.key).map((name): MessagePart => `payload:${name}`);
    return { idempotent: { key: [...key, ...templateParts(config.table)], values: ["payload"] } };
  }
  const statement = parseStatement(config.insert_query, "insert_query");
  const handling = conflictHandling(statement);
  if ("reason" in handling) return { idempotent: false, hazard: handling };
  const { columns, target, overwrites } = handling;
  const partsOf = (tokens: readonly number[]) => [...new Set(tokens.map((i) => tokenPart(statement.sources[i]!)))];
  if (target) {
    const key = partsOf(target.flatMap((name) => columns.get(name)!));
    return { idempotent: { key, values: partsOf(overwrites) } };
  }
  if (tables.requiredDelivery !== "effectively_once") return { idempotent: false, hazard: UNVERIFIED };
  const key = partsOf([...columns.values()].flat());
  return { idempotent: { key: [], values: key, verifies: "insert_query fills a unique key of the table" } };
}

/** See `EndpointCommands.replayEffect`. A statement of the user cannot be turned into an insert. */
export function replayEffect(config: SqlxConfig, routeInput: InputCapabilities): ReplayEffect | undefined {
  if (config.insert_query != null) {
    if (!OVERWRITES.test(config.insert_query)) return undefined;
    const handling = conflictHandling(parseStatement(config.insert_query, "insert_query"));
    return "reason" in handling || handling.overwrites.length > 0 ? "overwrites" : undefined;
  }

  const mayUpsert = config.key != null || config.on_conflict === "update" || routeInput.rereadsRows;
  const replaces = (mayUpsert && writesColumns(config)) || changeModeOf(config, { routeInput }) === "apply";
  return replaces ? "inserts" : undefined;
}

/**
 * Returns the tokens that fill the key of an idempotent `insert_query`.
 * @throws A `config` error if the statement relies on a unique key that the table does not have.
 */
export async function keyTokens(statement: Statement, database: SqlDatabase, signal: AbortSignal): Promise<number[]> {
  const handling = conflictHandling(statement);
  if ("reason" in handling) return [];
  const { table, columns, nullable, target } = handling;
  if (target) return target.flatMap((name) => columns.get(name)!);
  const info = await database.describe(parseTableName(table, "insert_query"), signal);
  const keys = (info?.uniqueKeys ?? []).map((key) => key.map((name) => name.toLowerCase()));
  const filled = keys.find((key) => key.every((name) => columns.has(name) && !nullable.has(name)));
  if (!filled) {
    const message = `required_delivery is effectively_once, but insert_query fills no unique key of ${table} with values of the message`;
    const hint = "create a unique index on the columns that identify a message, and bind each of them to a token";
    throw invalidConfig(message, { hint });
  }
  return filled.flatMap((name) => columns.get(name)!);
}
