/**
 * Decides how change events are divided among several partitions. The changes of a table depend on each other: a unique
 * value moves to another row, a row moves to another key, and a truncate ends all rows. So by default a table has one
 * partition. If the configuration divides it, each event states which order remains, and a sink that applies the events
 * rejects those that need more.
 */
import { isTemplate, type MessagePart, type Metadata, templateParts } from "@mqb/sdk";
import { CHANGE_METADATA, parseRowObject } from "@mqb/sdk/tables";
import { type KafkaConfig, keyOption } from "../config.ts";
import { RECORD } from "../wire/names.ts";
import type { PartitionerName } from "../wire/partitioner.ts";

/** The values of `mqb.change.ordering`, the weakest first. */
const ORDERINGS = ["none", "row", "table"] as const;
type Ordering = (typeof ORDERINGS)[number];

const TABLE_PART: MessagePart = `metadata:${CHANGE_METADATA.table}`;
const KEY_PART: MessagePart = `metadata:${CHANGE_METADATA.key}`;

/** The parts of a message from which the configuration derives its partition, or `undefined` if it has no such option. */
export function partitionParts(config: KafkaConfig, partitioner: PartitionerName): readonly MessagePart[] | undefined {
  if (config.partition != null) return templateParts(`${config.partition}`);
  if (partitioner === "random") return ["generated"];

  const key = keyOption(config);
  if (key == null || key === RECORD.key) return undefined;
  if (isTemplate(key)) return templateParts(key);
  return [key.startsWith("mqb.") ? `metadata:${key}` : `payload:${key}`];
}

/**
 * Returns the order that an event has after it is written. With `table` and without `parts`, the caller must write all
 * events of the table to one partition.
 */
export function orderingOf(metadata: Metadata, parts: readonly MessagePart[] | undefined): Ordering {
  // A record from a topic that another producer divided keeps its key, and with it the order of its row.
  const hasRecordKey = metadata.has(RECORD.key) || metadata.has(RECORD.keyBase64) || metadata.has(RECORD.nullKey);
  const stated = ORDERINGS.find((name) => name === metadata.get(CHANGE_METADATA.ordering));
  if (!parts) return stated ?? (hasRecordKey ? "row" : "table");

  const configured = configuredOrdering(metadata, parts);
  return ORDERINGS.find((name) => name === stated || name === configured)!;
}

function configuredOrdering(metadata: Metadata, parts: readonly MessagePart[]): Ordering {
  const rowParts = parts.filter((part) => part !== TABLE_PART && part !== KEY_PART);
  if (rowParts.length === 0) return parts.includes(KEY_PART) ? "row" : "table";

  // Any other column can change, and a delete does not have it.
  const columns = [...(parseRowObject(metadata.get(CHANGE_METADATA.key))?.keys() ?? [])];
  return rowParts.every((part) => columns.some((name) => part === `payload:${name}`)) ? "row" : "none";
}
