import { type Metadata, type OpenContext, SOURCE_PREFIX } from "@mqb/core/plugin";
import { tryParseJson } from "@mqb/json";

/**
 * The header that carries the metadata which a transport would reject or alter. Its value is an ASCII-only JSON array.
 * `[name, value]` is a metadata entry, and `[name]` restores the case of a header that was sent in lower case.
 */
export const PACKED_METADATA = "mqb.packed_metadata";

const RESTORATION_KEY = /^(?:mqb\.(?:kafka|mqtt|nats|redis|schema|sqs)\.|amqp_(?!header\.)|mq_bridge\.message_id$)/;
/** An upper bound for the separators, length prefixes or type name of one header. */
const HEADER_OVERHEAD_BYTES = 8;

type Entry = readonly [name: string, value: string];
type PackedEntry = Entry | readonly [name: string];
type Context = Pick<OpenContext, "log">;

/**
 * Whether a metadata key only serves to restore a record in the system that it came from, such as `mqb.kafka.key` or
 * `amqp_priority`. Such metadata must never make a sink wrap a payload or reject a message.
 */
export function isRestorationKey(key: string): boolean {
  return RESTORATION_KEY.test(key);
}

/** Logs one warning for a sink that omits metadata. */
export class OmittedMetadata {
  private readonly context: Context;
  private hasWarned = false;

  constructor(context: Context) {
    this.context = context;
  }

  /** @param reason A clause such as `MQTT 3.1.1 has no properties`. */
  report(key: string, reason: string): void {
    if (this.hasWarned) return;
    this.hasWarned = true;
    const { log } = this.context;
    log.warn(`omitting metadata such as ${JSON.stringify(key.slice(0, 100))}: ${reason}`);
  }

  /** Reports the metadata of a message of which only the payload is sent. */
  reportAll(metadata: Metadata, reason: string): void {
    if (this.hasWarned) return;
    const key = [...metadata.keys()].find(
      (name) => !name.startsWith(SOURCE_PREFIX) && name !== "mq_bridge.original_format",
    );
    if (key !== undefined) this.report(key, reason);
  }
}

/** What a transport's headers can carry. */
export interface HeaderRules {
  /**
   * - `exact`: the receiver gets the same name and value.
   * - `altered`: the header is allowed, but its value may change. It is sent and also packed.
   * - `invalid`: the header is not allowed, or the server would execute it. It is only packed.
   */
  fit(name: string, value: string): "exact" | "altered" | "invalid";
  /** The receiver gets the names in lower case. */
  readonly lowercases?: boolean;
  /** The maximum number of headers. */
  readonly maxCount?: number | undefined;
  /** The maximum total size of the headers. Only restoration metadata is omitted to meet it. */
  readonly maxBytes?: number | undefined;
}

/**
 * Converts metadata to headers from which `unpackMetadata` restores it exactly. Restoration metadata that exceeds a
 * limit is omitted, with one warning. Another warning reports other metadata that is only packed, which most receivers ignore.
 *
 * @example
 * const encoder = new HeaderEncoder(context);
 * encoder.encode(outgoingMetadata(metadata), { fit: (name) => (/^[a-z]+$/.test(name) ? "exact" : "invalid") });
 */
export class HeaderEncoder {
  /** For other metadata that the sink omits, so that it logs one warning in total. */
  readonly omitted: OmittedMetadata;
  private readonly context: Context;
  private hasOverflowed = false;
  private hasPacked = false;

  constructor(context: Context) {
    this.context = context;
    this.omitted = new OmittedMetadata(context);
  }

  encode(entries: readonly Entry[], rules: HeaderRules): readonly Entry[] {
    if (entries.length === 0) return entries;
    const headers = this.arrange(entries, rules);
    if (rules.maxBytes === undefined) return headers;
    let excess = headers.reduce((sum, header) => sum + sizeOf(header) + HEADER_OVERHEAD_BYTES, -rules.maxBytes);
    if (excess <= 0) return headers;
    const kept = new Set(entries);
    for (const entry of entries.filter(isRestoration).sort((a, b) => sizeOf(b) - sizeOf(a))) {
      if (excess <= 0) break;
      this.omitted.report(entry[0], "the message would exceed the size limit of the target");
      kept.delete(entry);
      excess -= sizeOf(entry);
    }
    return this.arrange([...kept], rules);
  }

  private arrange(entries: readonly Entry[], rules: HeaderRules): readonly Entry[] {
    let plain: Entry[] = [];
    let packed: PackedEntry[] = [];
    const ambiguous = rules.lowercases ? ambiguousNames(entries) : undefined;
    for (const entry of entries) {
      const [name, value] = entry;
      const fit = name === PACKED_METADATA ? "invalid" : rules.fit(name, value);
      const received = ambiguous ? name.toLowerCase() : name;
      const isSent = fit !== "invalid" && received !== PACKED_METADATA;
      if (isSent) plain.push(entry);
      else this.reportPacked(name);
      if (isSent && received !== name) packed.push([name]);
      if (!isSent || fit === "altered" || ambiguous?.has(received)) packed.push(entry);
    }
    if (plain.length + Math.min(packed.length, 1) > (rules.maxCount ?? Infinity))
      [plain, packed] = this.limitCount(plain, packed, rules.maxCount!);
    return packed.length === 0 ? plain : [...plain, [PACKED_METADATA, toAsciiJson(packed)]];
  }

  /** Keys that only mqb reads are not reported, because an mqb source unpacks them. */
  private reportPacked(name: string): void {
    if (this.hasPacked || name.startsWith("mqb.") || isRestorationKey(name)) return;
    this.hasPacked = true;
    const { log } = this.context;
    const example = JSON.stringify(name.slice(0, 100));
    log.warn(
      `metadata such as ${example} has a name or value that the target does not allow in a header; it is sent in ${PACKED_METADATA}, which only mqb unpacks`,
    );
  }

  /** Other applications read the ordinary headers, so those are packed last, and never for restoration metadata. */
  private limitCount(plain: Entry[], packed: PackedEntry[], maxCount: number): [Entry[], PackedEntry[]] {
    const ordinary = plain.filter((entry) => !isRestoration(entry));
    const others = [...packed, ...plain.filter(isRestoration)];
    if (ordinary.length === maxCount && others.every(isRestoration)) {
      this.omitted.report(others[0]![0], `the target allows only ${maxCount} headers`);
      return [ordinary, []];
    }
    const overflow = ordinary.splice(maxCount - 1);
    if (overflow.length > 0 && !this.hasOverflowed) {
      this.hasOverflowed = true;
      const { log } = this.context;
      const example = JSON.stringify(overflow[0]![0].slice(0, 100));
      log.warn(
        `the target allows only ${maxCount} headers; others, such as ${example}, are sent in ${PACKED_METADATA}`,
      );
    }
    return [ordinary, [...others, ...overflow]];
  }
}

/**
 * Replaces the `PACKED_METADATA` entry of received headers with its content. A malformed entry stays as it is.
 * @param isReserved The keys that a sender may not set, in addition to `mqb.src.*`.
 * @returns The keys whose values were unpacked.
 */
export function unpackMetadata(
  metadata: Map<string, string>,
  isReserved?: (key: string) => boolean,
): readonly string[] {
  const text = metadata.get(PACKED_METADATA);
  const packed = text === undefined ? undefined : parsePacked(text);
  if (!packed) return [];
  metadata.delete(PACKED_METADATA);
  const isAllowed = (key: string): boolean => !key.toLowerCase().startsWith(SOURCE_PREFIX) && !isReserved?.(key);
  const allowed = packed.filter(([name]) => isAllowed(name));
  for (const [name] of allowed.filter((entry) => entry.length === 1)) {
    const received = name.toLowerCase();
    const value = metadata.get(received);
    if (value === undefined || !isAllowed(received)) continue;
    metadata.delete(received);
    metadata.set(name, value);
  }
  const entries = allowed.filter((entry) => entry.length === 2);
  for (const [name, value] of entries) metadata.set(name, value);
  return entries.map(([name]) => name);
}

function isRestoration([name]: PackedEntry): boolean {
  return isRestorationKey(name);
}

function sizeOf([name, value]: Entry): number {
  return Buffer.byteLength(name) + Buffer.byteLength(value);
}

/** The lowercase names that several entries share. */
function ambiguousNames(entries: readonly Entry[]): ReadonlySet<string> {
  const [seen, repeated] = [new Set<string>(), new Set<string>()];
  for (const [key] of entries) {
    const name = key.toLowerCase();
    if (seen.has(name)) repeated.add(name);
    seen.add(name);
  }
  return repeated;
}

function toAsciiJson(packed: readonly PackedEntry[]): string {
  const escapeUnit = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(packed).replace(/[^ -~]/g, escapeUnit);
}

function parsePacked(text: string): readonly PackedEntry[] | undefined {
  const isEntry = (entry: unknown): entry is PackedEntry =>
    Array.isArray(entry) && [1, 2].includes(entry.length) && entry.every((part) => typeof part === "string");
  const json = tryParseJson(text);
  return Array.isArray(json) && json.every(isEntry) ? json : undefined;
}
