import type { BatchPositions } from "./position.ts";
import { FreshIds, type MessageId } from "./id.ts";
import { Message, type MessageSource, type Metadata, NO_METADATA } from "./message.ts";

/** One buffer that holds the payloads of a batch: payload `i` is `bytes[starts[i] .. ends[i])`. */
export interface Slab {
  readonly bytes: Buffer;
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  /**
   * A delimiter that follows every payload and occurs in none. It lets a sink with the same delimiter write contiguous
   * payloads in one call.
   */
  readonly terminator?: Uint8Array;
  /** Storage for generated ids, at least 16 bytes per payload. It is recycled with `bytes`. */
  readonly idMemory?: Uint8Array | undefined;
}

/** Lazy accessors for the ids and metadata of a slab's messages. */
export interface SlabFields {
  /** Returns the message's id, or `undefined` to have one generated. */
  id?(index: number): MessageId | undefined;
  /** Writes the id as 36 ASCII bytes. Returns `false` if the message has none. */
  writeId?(index: number, into: Uint8Array, at: number): boolean;
  /** Metadata of this one message, without `shared`. */
  metadata?(index: number): Metadata | undefined;
  /** Returns an existing message with this payload, id and metadata, for `at`. */
  message?(index: number): Message;
  /** See {@link MessageBatch.locate}. */
  readonly locate?: MessageBatch["locate"];
}

/**
 * An immutable, ordered group of messages. Prefer `payload`, `id` and `metadata` on hot paths: `at` and iteration may
 * allocate a `Message` each.
 */
export interface MessageBatch extends Iterable<Message> {
  readonly length: number;
  /**
   * Returns the message at `index`, the same object on every call.
   * @throws RangeError if `index` is out of bounds.
   */
  at(index: number): Message;
  /** Returns a view of the payload at `index`. Do not modify it. */
  payload(index: number): Uint8Array;
  /** Returns the id at `index`, generating it on first access if necessary. */
  id(index: number): MessageId;
  /** Optional fast path: writes the id as 36 ASCII bytes without allocating a string. */
  writeId?(index: number, into: Uint8Array, at: number): void;
  /** Optional fast path: all ids as 16 read-only bytes each, if all of them are generated. */
  idBytes?(): Uint8Array | undefined;
  /** Returns the metadata at `index`, including `shared`. */
  metadata(index: number): Metadata;
  /** Metadata common to all messages. */
  readonly shared?: Metadata;
  /**
   * Names the origin of a message for error reports, such as `record 7 of orders.csv`. A source may set it before it
   * delivers the batch; `select` and `fieldsFrom` keep it.
   */
  locate?: ((index: number) => string) | undefined;
  /**
   * Set by a source if `AckContext.positionLink` is. `select` and `batchStage` keep it; any other code that builds a batch
   * from another one calls `inheritPositions`.
   */
  positions?: BatchPositions | undefined;
  /**
   * When the first message was produced or committed at the source, in Unix milliseconds. A source that knows it sets it
   * before it delivers the batch. The route derives its lag and latency from it; middlewares need not keep it.
   */
  sourceTimeMs?: number | undefined;
  /** Sum of the payload lengths, for limits. */
  readonly byteLength: number;
  /** Returns a batch of the messages at `indices`, in that order, without copying payloads. */
  select(indices: Uint32Array): MessageBatch;
}

/**
 * Creates a batch.
 * @param shared Metadata that every message already contains.
 */
export function batchOf(messages: readonly Message[], shared?: Metadata): MessageBatch {
  return new ListBatch(messages, shared);
}

/** Creates a batch backed by a slab. `shared` is added to each message's metadata. */
export function slabBatch(slab: Slab, fields?: SlabFields, shared?: Metadata): MessageBatch {
  return new SlabBatch(slab, fields, shared);
}

/**
 * Reuses the ids and metadata of `batch` for new payloads.
 * @param kept The indices of the remaining messages. Default: all.
 */
export function fieldsFrom(batch: MessageBatch, kept?: Uint32Array): SlabFields {
  const sourceIndex = (index: number): number => (kept ? kept[index]! : index);
  const writeId = (index: number, into: Uint8Array, at: number): boolean => {
    batch.writeId!(sourceIndex(index), into, at);
    return true;
  };
  return {
    id: (index) => batch.id(sourceIndex(index)),
    metadata(index) {
      const metadata = batch.metadata(sourceIndex(index));
      return metadata === batch.shared ? undefined : metadata;
    },
    ...(batch.writeId && { writeId }),
    locate: selectLocations(batch, kept),
  };
}

/**
 * Gives `batch` the source positions, locations and source time of `source`, and returns it.
 * @param origins For each message, its index in `source`. No index may repeat. Default: the same index.
 */
export function inheritPositions(batch: MessageBatch, source: MessageBatch, origins?: ArrayLike<number>): MessageBatch {
  const { positions, sourceTimeMs } = source;
  if (sourceTimeMs !== undefined && batch.length > 0) batch.sourceTimeMs = sourceTimeMs;
  if (positions && batch.length > 0) batch.positions = origins ? (index) => positions(origins[index]!) : positions;
  if (source.locate && batch.length > 0) batch.locate ??= selectLocations(source, origins);
  return batch;
}

function selectLocations({ locate }: MessageBatch, indices: ArrayLike<number> | undefined): MessageBatch["locate"] {
  return locate && indices ? (index) => locate(indices[index]!) : locate;
}

class ListBatch implements MessageBatch {
  readonly shared?: Metadata;
  locate: MessageBatch["locate"];
  positions: MessageBatch["positions"];
  sourceTimeMs: number | undefined;
  private readonly messages: readonly Message[];
  private bytes = -1;

  constructor(messages: readonly Message[], shared: Metadata | undefined) {
    this.messages = messages;
    if (shared) this.shared = shared;
  }

  get length(): number {
    return this.messages.length;
  }

  get byteLength(): number {
    if (this.bytes < 0) this.bytes = this.messages.reduce((sum, message) => sum + message.payload.length, 0);
    return this.bytes;
  }

  at(index: number): Message {
    const message = this.messages[index];
    if (message === undefined) throw outOfBounds(index, this.messages.length);
    return message;
  }

  payload(index: number): Uint8Array {
    return this.at(index).payload;
  }

  id(index: number): MessageId {
    return this.at(index).id;
  }

  metadata(index: number): Metadata {
    return this.at(index).metadata;
  }

  select(indices: Uint32Array): MessageBatch {
    const selected = new Array<Message>(indices.length);
    for (let i = 0; i < indices.length; i++) selected[i] = this.at(indices[i]!);
    const selection = new ListBatch(selected, this.shared);
    selection.locate = selectLocations(this, indices);
    return inheritPositions(selection, this, indices);
  }

  [Symbol.iterator](): Iterator<Message> {
    return this.messages[Symbol.iterator]();
  }
}

class SlabBatch implements MessageBatch, MessageSource {
  readonly unsafeSlab: Slab;
  readonly shared?: Metadata;
  readonly length: number;
  locate: MessageBatch["locate"];
  positions: MessageBatch["positions"];
  sourceTimeMs: number | undefined;
  private readonly fields: SlabFields | undefined;
  private cache: (Message | undefined)[] | undefined;
  private ids: (MessageId | undefined)[] | undefined;
  /** Generated ids for messages that have none. */
  private fresh: FreshIds | undefined;
  private bytes = -1;

  constructor(slab: Slab, fields: SlabFields | undefined, shared: Metadata | undefined) {
    if (slab.starts.length !== slab.ends.length) throw new TypeError("a slab must have as many starts as ends");
    this.unsafeSlab = slab;
    this.length = slab.starts.length;
    this.fields = fields;
    this.locate = fields?.locate;
    if (shared) this.shared = shared;
  }

  get byteLength(): number {
    if (this.bytes < 0) this.bytes = sumLengths(this.unsafeSlab);
    return this.bytes;
  }

  at(index: number): Message {
    const cache = (this.cache ??= new Array<Message | undefined>(this.length));
    const message = cache[index];
    if (message) return message;
    if (!(index >= 0 && index < this.length)) throw outOfBounds(index, this.length);
    return (cache[index] = this.fields?.message?.(index) ?? Message.in(this, index));
  }

  payload(index: number): Uint8Array {
    if (!(index >= 0 && index < this.length)) throw outOfBounds(index, this.length);
    return this.unsafeSlab.bytes.subarray(this.unsafeSlab.starts[index]!, this.unsafeSlab.ends[index]!);
  }

  id(index: number): MessageId {
    const ids = (this.ids ??= new Array<MessageId | undefined>(this.length));
    return (ids[index] ??= this.fields?.id?.(index) ?? this.freshIds().at(index));
  }

  writeId(index: number, into: Uint8Array, at: number): boolean {
    if (this.fields?.writeId?.(index, into, at)) return true;
    const id = this.ids?.[index] ?? this.fields?.id?.(index);
    if (id === undefined) this.freshIds().write(index, into, at);
    else for (let i = 0; i < id.length; i++) into[at + i] = id.charCodeAt(i);
    return true;
  }

  idBytes(): Uint8Array | undefined {
    return this.fields?.id || this.fields?.writeId ? undefined : this.freshIds().bytes;
  }

  metadata(index: number): Metadata {
    const own = this.fields?.metadata?.(index);
    if (!this.shared) return own ?? NO_METADATA;
    return own && own.size > 0 ? new Map([...this.shared, ...own]) : this.shared;
  }

  /** The selection shares this batch's message objects and ids. */
  select(indices: Uint32Array): MessageBatch {
    const fields: SlabFields = {
      message: (index) => this.at(indices[index]!),
      id: (index) => this.id(indices[index]!),
      writeId: (index, into, at) => this.writeId(indices[index]!, into, at),
      metadata: (index) => this.fields?.metadata?.(indices[index]!),
      locate: selectLocations(this, indices),
    };
    return inheritPositions(new SlabBatch(slabOf(this.unsafeSlab, indices), fields, this.shared), this, indices);
  }

  *[Symbol.iterator](): Iterator<Message> {
    for (let i = 0; i < this.length; i++) yield this.at(i);
  }

  private freshIds(): FreshIds {
    return (this.fresh ??= new FreshIds(this.length, this.unsafeSlab.idMemory));
  }
}

function slabOf(whole: Slab, indices: Uint32Array): Slab {
  const starts = new Uint32Array(indices.length);
  const ends = new Uint32Array(indices.length);
  for (let i = 0; i < indices.length; i++) {
    const at = indices[i]!;
    if (at >= whole.starts.length) throw outOfBounds(at, whole.starts.length);
    starts[i] = whole.starts[at]!;
    ends[i] = whole.ends[at]!;
  }
  return { ...whole, starts, ends };
}

function sumLengths({ starts, ends }: Slab): number {
  let sum = 0;
  for (let i = 0; i < starts.length; i++) sum += ends[i]! - starts[i]!;
  return sum;
}

function outOfBounds(index: number, length: number): RangeError {
  return new RangeError(`no message ${index} in a batch of ${length}`);
}

/** A batch without messages. It is shared, so do not set its `locate`. */
export const EMPTY_BATCH: MessageBatch = batchOf([]);
