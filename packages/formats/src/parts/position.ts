import { type Metadata, SOURCE_PART, SOURCE_SNAPSHOT } from "@mqb/core/plugin";

/** The source position of a message, as used in part names. */
export interface SourcePosition {
  /** The name of the sequence that `value` belongs to. */
  readonly topic: string;
  readonly partition: number;
  /** Consecutive messages have consecutive values. */
  readonly value: bigint;
}

const NAME_MAX = 120;
const FILE_PATH = "mqb.src.file_path";

/** Reads the source position from metadata. Returns undefined if there is none that can name a part. */
export function positionOf(metadata: Metadata): SourcePosition | undefined {
  let position = messagePosition(metadata);
  const pass = parseInteger(metadata.get(SOURCE_SNAPSHOT));
  if (position && pass !== undefined) position = { ...position, topic: `${position.topic}-${pad(pass, 20)}` };
  // The parts of one message form a sequence of their own, whose name sorts like the message's position.
  for (const index of metadata.get(SOURCE_PART)?.split(".") ?? []) {
    if (!position) break;
    position = createPosition(
      `${position.topic}-${pad(position.partition, 10)}-${pad(position.value, 20)}`,
      "0",
      index,
    );
  }
  return position;
}

function messagePosition(metadata: Metadata): SourcePosition | undefined {
  const get = (key: string): string | undefined => metadata.get(`mqb.src.${key}`);
  const filePath = metadata.get(FILE_PATH);
  if (filePath !== undefined) return createPosition(fileTopic(filePath, get("file_epoch")), "0", get("file_record"));

  const topic = get("kafka_topic");
  if (topic !== undefined) return createPosition(topic, get("kafka_partition"), get("kafka_offset"));

  const slot = get("postgres_slot");
  const lsn = parseInteger(get("postgres_lsn"));
  if (slot !== undefined && lsn !== undefined)
    return createPosition(`postgres_cdc-${slot}-${pad(lsn, 20)}`, "0", get("postgres_ordinal"));

  const log = get("mysql_source");
  const binlogPosition = parseInteger(get("mysql_position"));
  if (log !== undefined && binlogPosition !== undefined)
    return createPosition(`mysql_cdc-${log}-${pad(binlogPosition, 20)}`, "0", get("mysql_ordinal"));

  const namespace = get("mongodb_namespace");
  if (namespace !== undefined) {
    const snapshot = get("mongodb_snapshot_index");
    if (snapshot !== undefined) return createPosition(`mongodb-${namespace}-0snapshot`, "0", snapshot);
    const time = parseInteger(get("mongodb_cluster_time"));
    if (time !== undefined)
      return createPosition(`mongodb-${namespace}-1cdc-${pad(time, 20)}`, "0", get("mongodb_ordinal"));
  }

  const table = get("sqlx_table");
  if (table !== undefined) return createPosition(`sqlx-${table}`, "0", get("sqlx_cursor"));
  return undefined;
}

/** The topic for a file: its name and the 64-bit FNV-1a hash of its configured path. */
export function fileTopic(path: string, epoch: string | undefined): string {
  const name = path.slice(Math.max(path.lastIndexOf("/"), path.lastIndexOf("\\")) + 1);
  const base = `file-${truncateName(name)}-${nameHash(path)}`;
  const run = parseInteger(epoch);
  return run === undefined ? base : `${base}-${pad(run, 20)}`;
}

/** Truncates so that the part name fits in 255 bytes. The hash keeps names distinct. */
function truncateName(name: string): string {
  const bytes = Buffer.from(name);
  if (bytes.length <= NAME_MAX) return name;
  let end = NAME_MAX;
  while ((bytes[end]! & 0xc0) === 0x80) end--;
  return bytes.toString("utf8", 0, end);
}

function createPosition(
  topic: string,
  partition: string | undefined,
  value: string | undefined,
): SourcePosition | undefined {
  const number = parseInteger(value);
  const part = parseInteger(partition);
  if (number === undefined || part === undefined) return undefined;
  // Prevent path traversal while keeping different topics distinct.
  const safe = topic.replace(/[/\\\0]/g, "_");
  return { topic: safe === topic ? topic : `${safe}-${nameHash(topic)}`, partition: Number(part), value: number };
}

function parseInteger(text: string | undefined): bigint | undefined {
  return text !== undefined && /^\d{1,20}$/.test(text) ? BigInt(text) : undefined;
}

export function pad(value: bigint | number, digits: number): string {
  return value.toString().padStart(digits, "0");
}

/** The 64-bit FNV-1a hash in hexadecimal, which mq-bridge uses in the names of parts and checkpoints. */
export function nameHash(text: string): string {
  return fnv64(text).toString(16).padStart(16, "0");
}

const MASK = (1n << 64n) - 1n;

function fnv64(text: string): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of Buffer.from(text)) hash = ((hash ^ BigInt(byte)) * 0x100000001b3n) & MASK;
  return hash;
}

/** The inclusive, contiguous range of source positions in one part. */
export interface PartRange {
  readonly topic: string;
  readonly partition: number;
  readonly start: bigint;
  readonly end: bigint;
}

const NAME = /^part-(.+)-(\d{1,10})-(\d{1,20})-(\d{1,20})\.[a-z0-9.]+$/i;

/**
 * Formats a part name. Numbers are padded so that names sort by position. `extension` has no leading dot: `jsonl.gz`.
 */
export function partName(range: PartRange, extension: string): string {
  return `part-${range.topic}-${pad(range.partition, 10)}-${pad(range.start, 20)}-${pad(range.end, 20)}.${extension}`;
}

/** Parses a part name, with or without padding. Returns undefined for other names. */
export function parsePartName(name: string): PartRange | undefined {
  const match = NAME.exec(name);
  if (!match) return undefined;
  const range = {
    topic: match[1]!,
    partition: Number(match[2]),
    start: BigInt(match[3]!),
    end: BigInt(match[4]!),
  };
  return range.start <= range.end ? range : undefined;
}
