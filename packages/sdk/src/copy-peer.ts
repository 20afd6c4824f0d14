import type { Side } from "@mqb/core/plugin";
import type { CopyRequest } from "./commands/copy.ts";
import { errors } from "./errors.ts";

const RECORD_STORES: ReadonlySet<string> = new Set([
  "sqlx",
  "clickhouse",
  "mongodb",
  "elasticsearch",
  "opensearch",
  "meilisearch",
  "typesense",
  "qdrant",
]);
const FILE_STORES: ReadonlySet<string> = new Set(["file", "object_store"]);
const TABULAR_FORMAT = /^(?:csv|tsv|parquet)\b/i;

/** Whether the target of a copy splits each payload into fields: a table, a collection, an index, or CSV or Parquet files. */
export function storesRecords({ type, config }: CopyRequest["peer"]): boolean {
  if (!FILE_STORES.has(type)) return RECORD_STORES.has(type);
  return TABULAR_FORMAT.test(String(config["format"] ?? config["extension"]));
}

/** Whether the other endpoint of a copy is a table, a collection or an index. */
export function isDatabase({ type }: CopyRequest["peer"]): boolean {
  return RECORD_STORES.has(type);
}

/**
 * For a source that declares `movesRecords`.
 * @throws A `config` error if the target selects columns without checking that it has all of them.
 */
export function rejectColumnSelection({ peer, peek }: CopyRequest): void {
  const columns = (peer.config["csv"] as { readonly columns?: readonly string[] } | undefined)?.columns;
  if (peek || !columns?.length) return;
  throw errors.INVALID_CONFIG(
    { target: peer.type, reason: "csv.columns omits all other fields, and this copy deletes them from its source" },
    { hint: `use --fields ${String(columns)} instead, which checks that no field is lost` },
  );
}

/** Whether the other endpoint of a copy is a file of message envelopes, which have the metadata. */
export function storesEnvelopes({ type, config }: CopyRequest["peer"]): boolean {
  const format = String(config["format"] ?? "normal");
  return type === "file" && config["infer_format"] !== true && /^(?:normal|json|text|envelope.*)$/.test(format);
}

/** Whether the target of a copy is a local folder of records with no option that divides it. It gets one file per table. */
export function isPlainFolder(peer: CopyRequest["peer"]): boolean {
  const { type, config } = peer;
  const isDivided = Object.keys(config).some((name) =>
    /^(?:roll_|partition_|max_open_|name_by|idempotency)/.test(name),
  );
  return type === "file" && /^[^$]*\/$/.test(String(config["path"])) && !isDivided && !storesEnvelopes(peer);
}

/**
 * Whether the other endpoint of a copy saves or restores the topics of its messages, which a file keeps only in envelopes.
 * @param side The side of the other endpoint.
 */
export function needsEnvelopes({ type, config }: CopyRequest["peer"], side: Side): boolean {
  if (type !== "mqtt") return false;
  if (side === "input") return config["source_metadata"] === true;
  return /#$|\$\{metadata:[\w.]*topic\}/.test(String(config["topic"] ?? "#"));
}

/** What works instead of a peek of a queue that counts it as a delivery. The file must be new, because `file:` appends. */
export const MOVE_HINT =
  "move the messages to a new file and back: mqb copy QUEUE file:saved.jsonl --drain, then mqb copy file:saved.jsonl QUEUE --drain && rm saved.jsonl";

/** How to move only some messages of a queue that cannot return the others. */
export const SELECT_HINT =
  "go through a new file: mqb copy QUEUE file:saved.jsonl --drain, then mqb copy file:saved.jsonl TARGET --drain --filter 'EXPR', then mqb copy file:saved.jsonl QUEUE --drain --filter 'not (EXPR)'; keep the file unless the two counts add up";
