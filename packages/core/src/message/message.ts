import { isUtf8 } from "node:buffer";
import { typeName } from "../util/value-type.ts";
import { coreErrors } from "../errors/errors.ts";
import { freshId, type MessageId } from "./id.ts";
import { parseExactly } from "./json.ts";

/** String key-value pairs in insertion order, comparable to headers. A `Message` holds a `Map`, but a batch may return a view. */
export type Metadata = ReadonlyMap<string, string>;

/** The shared empty metadata. Do not modify it. */
export const NO_METADATA: Metadata = new Map();

/** `mqb.src.received.KEY` holds the value that the sender gave to KEY. See `OutputCapabilities.guardedKeys`. */
export const RECEIVED_PREFIX = "mqb.src.received.";

/**
 * Returns the value of a key if a middleware, a handler or the application set it, and `undefined` if it is absent or the
 * sender's. The output must list the key in its `guardedKeys`.
 */
export function configuredValue(metadata: Metadata, key: string): string | undefined {
  const value = metadata.get(key);
  return value === metadata.get(RECEIVED_PREFIX + key) ? undefined : value;
}

const ADDRESS_SYSTEMS: ReadonlyMap<string, string> = new Map([
  ["mqb.amqp.routing_key", "amqp"],
  ["mqb.kafka.topic", "kafka"],
  ["mqb.mqtt.topic", "mqtt"],
  ["mqb.mqtt.retain", "mqtt"],
  ["mqb.nats.subject", "nats"],
]);

/** For a key that tells a restore where to publish a saved message, such as `mqb.kafka.topic`: the system that sets it. */
export function addressSystem(key: string): string | undefined {
  return ADDRESS_SYSTEMS.get(key);
}

/** Precedes the name under which an address that a sender chose is saved, so that no restore obeys it. */
export const SENDER_PREFIX = "sender.";

/** Returns the name under which a sink that declares `savesMetadata` writes a key of `metadata`. */
export function savedKey(metadata: Metadata, key: string): string {
  return addressSystem(key) && configuredValue(metadata, key) === undefined ? SENDER_PREFIX + key : key;
}

/** Changes for `Message.with`. Omitted properties are unchanged. */
export interface MessageChanges {
  /** A string is encoded as UTF-8. */
  readonly payload?: Uint8Array | string;
  /** Pairs to set; `undefined` removes a key. A value that is set counts as configured (see `configuredValue`). */
  readonly metadata?: Iterable<readonly [string, string | undefined]> | Readonly<Record<string, string | undefined>>;
  readonly id?: MessageId;
}

/** Provides the parts of a message that is backed by a batch. */
export interface MessageSource {
  payload(index: number): Uint8Array;
  id(index: number): MessageId;
  metadata(index: number): Metadata;
}

/**
 * An immutable message: an id, payload bytes and metadata. A missing id is generated (UUIDv7) on first access.
 * @example
 * const message = new Message('{"id":1}').with({ metadata: { kind: "order" } });
 */
export class Message {
  private bytes: Uint8Array | undefined;
  private key: MessageId | undefined;
  private pairs: Metadata | undefined;
  private source: MessageSource | undefined;
  private index = 0;

  /** @throws A `permanent` error if the payload is neither bytes nor a string. */
  constructor(payload: Uint8Array | string, metadata?: Metadata | Readonly<Record<string, string>>, id?: MessageId) {
    if (typeof payload !== "string" && (payload as Uint8Array | undefined)?.BYTES_PER_ELEMENT !== 1)
      throw coreErrors.NOT_BYTES({ what: typeName(payload) });
    this.bytes = typeof payload === "string" ? Buffer.from(payload) : payload;
    this.key = id;
    if (metadata) this.pairs = isMetadata(metadata) ? toMap(metadata) : new Map(Object.entries(metadata));
  }

  /** A message that reads each of its parts from `source`, such as a batch, when it is first needed. */
  static in(source: MessageSource, index: number): Message {
    const message = new Message(EMPTY);
    message.bytes = undefined;
    message.source = source;
    message.index = index;
    return message;
  }

  /** The payload; a view that must not be written to. */
  get payload(): Uint8Array {
    return (this.bytes ??= this.source!.payload(this.index));
  }

  get id(): MessageId {
    return (this.key ??= this.source ? this.source.id(this.index) : freshId());
  }

  get metadata(): Metadata {
    return (this.pairs ??= this.source ? toMap(this.source.metadata(this.index)) : NO_METADATA);
  }

  /** The payload as text; ill-formed UTF-8 is replaced by U+FFFD. */
  text(): string {
    return asBuffer(this.payload).toString("utf8");
  }

  /**
   * Parses the payload as JSON. An integer that a `number` would round, such as a 64-bit id, becomes a `bigint`.
   * @throws The `permanent` error `MQB_CORE_NOT_JSON` if the payload is not JSON or not UTF-8.
   */
  json(): unknown {
    if (!isUtf8(this.payload)) throw coreErrors.NOT_JSON({ id: this.id, reason: "it is not valid UTF-8" });
    try {
      return parseExactly(this.text());
    } catch (cause) {
      throw coreErrors.NOT_JSON({ id: this.id, reason: (cause as Error).message });
    }
  }

  /** A changed copy with the same id (unless another is given). */
  with(changes: MessageChanges): Message {
    let metadata = this.metadata;
    if (changes.metadata) {
      const copy = new Map(metadata);
      const pairs = Symbol.iterator in changes.metadata ? changes.metadata : Object.entries(changes.metadata);
      for (const [name, value] of pairs) {
        // Removing metadata by pattern must not turn a sender's value into a configured one.
        if (value === undefined && name.startsWith(RECEIVED_PREFIX)) continue;
        copy.delete(RECEIVED_PREFIX + name);
        if (value === undefined) copy.delete(name);
        else copy.set(name, value);
      }
      metadata = copy;
    }
    return new Message(changes.payload ?? this.payload, metadata, changes.id ?? this.id);
  }

  /**
   * Returns a copy that owns its bytes. Use it to retain a message after its batch is settled, because a payload may be
   * a view of a much larger buffer.
   */
  detach(): Message {
    return new Message(Buffer.from(this.payload), this.metadata, this.id);
  }
}

/** A view of a source's buffer returns its entries from `valueOf`, and a `Map` returns itself. */
function toMap(metadata: Metadata): Metadata {
  return metadata.valueOf() as Metadata;
}

function isMetadata(value: object): value is Metadata {
  return value instanceof Map || Symbol.iterator in value;
}

const EMPTY = new Uint8Array(0);

/** The same bytes seen as a Buffer, without a copy. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
