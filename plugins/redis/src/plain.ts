import { isUtf8 } from "node:buffer";
import {
  BACKSLASH,
  collectBytes,
  FieldKind,
  isLimitError,
  JsonIndex,
  NO_NODE,
  type ParseOptions,
  ROOT_NODE,
  tryParse,
  writeCompact,
} from "@mqb/json";
import { type Metadata, outgoingMetadata, PACKED_METADATA, SOURCE_PREFIX } from "@mqb/sdk";
import { DOCUMENTED_ID, FIELDS_AS_PAYLOAD, ID, JSON_FIELDS, PAYLOAD, parsePairs, parseValue } from "./convert.ts";
import type { Argument } from "./resp.ts";

/** Metadata that describes only the form in which the message was read. */
const OMITTED_METADATA = [FIELDS_AS_PAYLOAD, DOCUMENTED_ID, "mq_bridge.original_format"];
const RESERVED_NAMES = new Set([ID, DOCUMENTED_ID, JSON_FIELDS, PACKED_METADATA]);
const PARSE_OPTIONS: ParseOptions = { duplicateKeys: "reject" };

/** The members of a payload. */
interface Members {
  /** Alternating names and values. */
  readonly fields: Argument[];
  /** The names of the values that are JSON text. */
  readonly typed: string[];
}

/** Converts JSON objects to entries with one field per member. */
export class PlainFields {
  private readonly index = new JsonIndex();
  private readonly keepTypes: boolean;
  private readonly headers: readonly string[];
  /** The latest list for `JSON_FIELDS`. Consecutive payloads usually have the same one. */
  private recent: { readonly typed: readonly string[]; readonly json: Buffer } | undefined;
  /** The latest metadata that needs no field, whatever the payload. The messages of a file share theirs. */
  private withoutFields: Metadata | undefined;

  /**
   * @param keepTypes List the members that are not strings in `JSON_FIELDS`.
   * @param headers The metadata that gets fields of its own, unless a member has that name.
   */
  constructor(keepTypes: boolean, headers: readonly string[]) {
    this.keepTypes = keepTypes;
    this.headers = headers;
  }

  /**
   * Returns alternating names and values for XADD, which may refer to the payload's bytes, or the reason why the input could
   * not rebuild the payload from them. Metadata is packed into one field.
   */
  of(payload: Buffer, metadata: Metadata): Argument[] | string {
    const wasEntry = metadata.has(FIELDS_AS_PAYLOAD);
    const members = this.membersOf(payload, wasEntry);
    if (!members?.fields.length) return "the payload is not a JSON object with at least one member";

    const { fields, typed } = members;
    let hasPayload = false;
    for (let i = 0; i < fields.length; i += 2) {
      const name = fields[i];
      if (typeof name === "string" && isReserved(name, wasEntry))
        return `the field name ${JSON.stringify(name.slice(0, 100))} is reserved or invalid`;
      hasPayload ||= name === PAYLOAD;
    }
    const metadataFields =
      metadata === this.withoutFields ? undefined : this.metadataFields(metadata, fields, wasEntry);

    // The list also tells an input that a field named `payload` is an ordinary one.
    if (this.keepTypes && (typed.length > 0 || (hasPayload && !wasEntry))) fields.push(JSON_FIELDS, this.listOf(typed));
    if (metadataFields) fields.push(...metadataFields);
    return fields;
  }

  /** @param wasEntry The payload may have the forms for binary values and repeated names. */
  private membersOf(payload: Buffer, wasEntry: boolean): Members | undefined {
    const { index } = this;
    try {
      index.read(payload, 0, payload.length, PARSE_OPTIONS);
    } catch (error) {
      // This throws if the payload is JSON beyond a limit, which must not pass for text.
      if (isLimitError(error)) tryParse(payload, PARSE_OPTIONS);
      return undefined;
    }

    const kind = index.kind(ROOT_NODE);
    if (wasEntry && kind === FieldKind.array) return { fields: parsePairs(payload)?.flat() ?? [], typed: [] };
    if (kind !== FieldKind.object) return undefined;

    const members: Members = { fields: [], typed: [] };
    for (let member = index.first(ROOT_NODE); member !== NO_NODE; member = index.next(member)) {
      const name = index.key(member);
      const text = textOf(index, member, wasEntry);
      if (text === undefined) members.typed.push(name);
      members.fields.push(name, text ?? jsonOf(index, member));
    }
    return members;
  }

  private metadataFields(metadata: Metadata, members: readonly Argument[], wasEntry: boolean): string[] {
    let names: Set<Argument> | undefined;
    const isMember = (key: string): boolean => (names ??= new Set(members.filter((_, i) => i % 2 === 0))).has(key);

    const own = this.headers.filter(
      (key) => metadata.has(key) && !isMember(key) && key !== PAYLOAD && !isReserved(key, false),
    );
    const fields = own.flatMap((key) => [key, metadata.get(key)!]);
    const packed = outgoingMetadata(metadata).filter(
      ([key]) => !OMITTED_METADATA.includes(key) && !own.includes(key) && !(wasEntry && isMember(key)),
    );
    if (packed.length > 0) fields.push(PACKED_METADATA, JSON.stringify(packed));
    if (fields.length === 0 && !names) this.withoutFields = metadata;
    return fields;
  }

  private listOf(typed: readonly string[]): Buffer {
    if (this.recent?.typed.length !== typed.length || this.recent.typed.some((name, i) => name !== typed[i]))
      this.recent = { typed, json: Buffer.from(JSON.stringify(typed)) };
    return this.recent.json;
  }
}

/** An input can turn a field into metadata, so a payload must not name the keys that give orders. */
function isReserved(name: string, wasEntry: boolean): boolean {
  return RESERVED_NAMES.has(name) || !name.isWellFormed() || name.startsWith(wasEntry ? SOURCE_PREFIX : "mqb.");
}

/** Returns the content of a string or of an entry's binary value, or `undefined` if the value must be stored as JSON. */
function textOf(index: JsonIndex, node: number, wasEntry: boolean): Argument | undefined {
  const kind = index.kind(node);
  if (wasEntry && kind === FieldKind.object) {
    const binary = parseValue(index.value(node)) as Buffer | undefined;
    return binary && !isUtf8(binary) ? binary : undefined;
  }
  if (kind !== FieldKind.string) return undefined;

  const { bytes } = index;
  const start = index.start(node) + 1;
  const end = index.end(node) - 1;
  if (index.isPlain(node) || !hasEscape(bytes, start, end)) return { bytes, start, end };
  const text = index.string(node);
  return text.isWellFormed() ? text : undefined;
}

function hasEscape(bytes: Buffer, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (bytes[at] === BACKSLASH) return true;
  return false;
}

function jsonOf(index: JsonIndex, node: number): Argument {
  if (index.isCompact(node)) return { bytes: index.bytes, start: index.start(node), end: index.end(node) };
  return collectBytes((out) => writeCompact(index, node, out));
}
