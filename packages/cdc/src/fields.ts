import { MAX_JSON_DEPTH, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import { idFromBytes, type MessageId, type Metadata } from "@mqb/sdk";
import { changeOrder, formatChangeKey, JSON_NULLS, SOURCE_SNAPSHOT, writeChangeEvent } from "@mqb/sdk/tables";
import { locateChange, type SlabFields } from "@mqb/sdk/unstable";
import type { ChangeIds } from "./change-id.ts";
import { type ChangeChunk, OPERATIONS } from "./chunk.ts";
import type { LogPartition } from "./partition.ts";

/** The system-specific metadata keys of a change. */
export interface ChangeNames {
  readonly operation: string;
  readonly schema: string;
  readonly table: string;
  readonly key: string;
  readonly position: string;
  readonly transaction: string;
  readonly snapshot: string;
  readonly oldKey: string;
  readonly unchanged: string;
  readonly sourceKey: string;
  readonly positionKey: string;
  readonly ordinalKey: string;
  formatPosition(position: bigint): string;
}

/** @example changeNames("postgres", "lsn", "slot", formatLsn) // postgres.lsn, mqb.src.postgres_slot, … */
export function changeNames(
  prefix: string,
  position: string,
  source: string,
  formatPosition: (position: bigint) => string,
): ChangeNames {
  return {
    operation: `${prefix}.operation`,
    schema: `${prefix}.schema`,
    table: `${prefix}.table`,
    key: `${prefix}.key`,
    position: `${prefix}.${position}`,
    transaction: `${prefix}.gtid`,
    snapshot: `${prefix}.snapshot`,
    oldKey: `${prefix}.old_key`,
    unchanged: `${prefix}.unchanged`,
    sourceKey: `mqb.src.${prefix}_${source}`,
    positionKey: `mqb.src.${prefix}_${position}`,
    ordinalKey: `mqb.src.${prefix}_ordinal`,
    formatPosition,
  };
}

export interface FieldOptions {
  readonly ids: ChangeIds;
  readonly names: ChangeNames;
  /** The slot or cursor that owns the position. */
  readonly source: string;
  /** Add the `mqb.src.*` metadata. */
  readonly sourceMetadata: boolean;
  /** Add the metadata `mqb.change.old_row`. */
  readonly oldRows?: boolean;
  readonly isSnapshot: boolean;
  /** Identifies the pass over a snapshot within which rows are numbered. */
  readonly pass?: number;
  /** Set for a stream whose positions a sink stores. */
  readonly partition?: Pick<LogPartition, "deliver" | "ack"> | undefined;
}

const DIGITS = Buffer.from("0123456789abcdef");
const HYPHEN = 45;
const SCAN_STACK = new Uint8Array(MAX_JSON_DEPTH);

/** Creates ids and metadata on demand. `base` is the chunk row of the batch's first message. */
export class ChangeFields implements SlabFields {
  private readonly chunk: ChangeChunk;
  private readonly base: number;
  private readonly options: FieldOptions;

  constructor(chunk: ChangeChunk, base: number, options: FieldOptions) {
    this.chunk = chunk;
    this.base = base;
    this.options = options;
  }

  /** Rows without a key have no stable id. */
  id(index: number): MessageId | undefined {
    return this.hash(this.base + index) ? idFromBytes(this.options.ids.bytes) : undefined;
  }

  writeId(index: number, into: Uint8Array, at: number): boolean {
    if (!this.hash(this.base + index)) return false;
    const { bytes } = this.options.ids;
    for (let i = 0; i < 16; i++) {
      if (i === 4 || i === 6 || i === 8 || i === 10) into[at++] = HYPHEN;
      into[at++] = DIGITS[bytes[i]! >> 4]!;
      into[at++] = DIGITS[bytes[i]! & 15]!;
    }
    return true;
  }

  readonly locate = (index: number): string => locateChange(this.metadata(index));

  metadata(index: number): Metadata {
    const { chunk, options } = this;
    const row = this.base + index;
    const relation = chunk.relations[chunk.relationOf[row]!]!;
    const lsn = chunk.lsns[row]!;
    const metadata = new Map<string, string>();
    const { names } = options;
    metadata.set(names.operation, OPERATIONS[chunk.operations[row]!]!);
    metadata.set(names.schema, relation.schema);
    metadata.set(names.table, relation.table);
    const [from, to] = [chunk.keyStarts[row]!, chunk.keyEnds[row]!];
    if (to > from) metadata.set(names.key, chunk.bytes.toString("utf8", from, to));
    metadata.set(names.position, names.formatPosition(lsn));
    const transaction = chunk.transactionIds?.get(lsn);
    if (transaction !== undefined) metadata.set(names.transaction, transaction);
    if (options.isSnapshot) metadata.set(names.snapshot, "true");
    const extras = chunk.extras?.get(row);
    if (extras?.oldKey !== undefined) metadata.set(names.oldKey, extras.oldKey);
    if (extras?.unchanged !== undefined) metadata.set(names.unchanged, extras.unchanged.join(","));
    if (extras?.jsonNulls !== undefined) metadata.set(JSON_NULLS, JSON.stringify(extras.jsonNulls));
    writeChangeEvent(metadata, {
      operation: OPERATIONS[chunk.operations[row]!]!,
      table: `${relation.schema}.${relation.table}`,
      key: to > from ? formatKey(relation.keyColumns, arrayItems(chunk.bytes, from, to)) : undefined,
      previousKey: extras?.previousKey && formatKey(relation.keyColumns, extras.previousKey),
      isRowKey: relation.hasRowKey,
      unchanged: extras?.unchanged,
      oldRow: extras?.oldRow,
      position: options.isSnapshot ? undefined : `${names.formatPosition(lsn)}#${chunk.ordinals[row]}`,
      order: changeOrder(lsn, options.isSnapshot ? 0 : 1, chunk.ordinals[row]!),
    });
    if (options.sourceMetadata) {
      metadata.set(names.sourceKey, options.source);
      metadata.set(names.positionKey, `${lsn}`);
      metadata.set(names.ordinalKey, `${chunk.ordinals[row]}`);
      if (options.pass !== undefined) metadata.set(SOURCE_SNAPSHOT, `${options.pass}`);
    }
    return metadata;
  }

  private hash(row: number): boolean {
    const { chunk, options } = this;
    const [from, to] = [chunk.keyStarts[row]!, chunk.keyEnds[row]!];
    const operation = OPERATIONS[chunk.operations[row]!]!;
    if (to === from && operation !== "truncate") return false;
    const { schema, table, idPrefix: prefix, hasRowKey } = chunk.relations[chunk.relationOf[row]!]!;
    if (hasRowKey && options.isSnapshot && operation !== "truncate") return false;
    // A snapshot row keeps its id when it is read again with another ordinal.
    const change = {
      schema,
      table,
      prefix,
      operation: options.isSnapshot ? "snapshot" : operation,
      lsn: chunk.lsns[row]!,
      ordinal: options.isSnapshot ? 0 : chunk.ordinals[row]!,
    };
    options.ids.hash(change, chunk.bytes, from, to);
    return true;
  }
}

function formatKey(columns: readonly string[], values: readonly string[]): string {
  return formatChangeKey(columns.map((name, i) => [name, values[i] ?? "null"]));
}

/** Splits the JSON array in `bytes[from .. to)` without re-encoding its items. */
function arrayItems(bytes: Buffer, from: number, to: number): string[] {
  const items: string[] = [];
  for (let start = from + 1; start < to; ) {
    const end = scanJsonValue(bytes, start, to, SCAN_STACK);
    if (end < 0) break;
    items.push(bytes.toString("utf8", start, end));
    start = skipJsonWhitespace(bytes, end, to) + 1;
  }
  return items;
}
