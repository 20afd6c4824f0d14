import type { EndpointHintsSlot, InputCapabilitiesSlot, OutputCapabilitiesSlot } from "../slots.ts";
import type { Idempotence, MessagePart, ReplayHazard } from "./effects.ts";

/** What a route promises about loss and duplicates. */
export type Guarantee = "at_most_once" | "at_least_once" | "effectively_once";

/**
 * What a source supports. The runtime, the delivery guarantee, the conformance suite and the docs are derived from it.
 * An endpoint declares only what differs from the defaults, which promise nothing.
 */
export interface InputCapabilities extends AdvancedInputCapabilities, InputCapabilitiesSlot {
  /**
   * What happens to a message that is not acked.
   * - `none` (default): it is lost. The route counts a nacked message as dropped.
   * - `in-process`: it is redelivered while the process runs, but not after a crash.
   * - `durable`: it is redelivered after a nack, a reconnect or a crash.
   */
  readonly redelivery: "none" | "in-process" | "durable";
  /**
   * Deliveries must be committed in the order they were received, as cumulative offsets require. Default: `true`.
   * A source that acks individual messages declares `false`.
   */
  readonly orderedCommit: boolean;
  /**
   * Whether messages arrive in the order in which they were sent. If `OpenContext.keepsOrder` is set, that must also hold after
   * a crash or a reconnect: the unacknowledged messages come first.
   * - `kept`: they do, at least per partition. The default with `orderedCommit`.
   * - `single-reader`: they do unless several readers compete for them. The default otherwise.
   * - `none`: the system has no order, like a standard SQS queue.
   */
  readonly order?: "kept" | "single-reader" | "none" | undefined;
  /**
   * Set if the source orders its messages by a key, such as Kafka's record key: the metadata keys that can hold it. The first
   * one that a message has is the default key of the route's handler. Messages that have none are independent.
   */
  readonly orderKeys?: readonly string[] | undefined;
  /**
   * Whether the source can add its position (`mqb.src.*` metadata) to each message.
   * - `none` (default): it cannot.
   * - `transient`: it can, but a message may have a different position when it is read again.
   * - `replayable`: a message has the same position every time it is read. A row's number in a snapshot does not.
   */
  readonly positions: "none" | "transient" | "replayable";
  /** A message has the same id when it is redelivered or read again. Default: `false`. */
  readonly stableIds: boolean;
  /**
   * The `mqb.src.*` keys that describe where a message was read, such as its offset or routing key. The source adds them
   * if `OpenContext.positions` is set. Handler results and split parts inherit them. An entry may be a prefix that ends
   * with `*`. Default: `mqb.src.*` for a source with positions, otherwise none.
   */
  readonly originKeys?: readonly string[] | undefined;
  /**
   * All other metadata keys that a message can have. `*` stands for any key outside `mqb.src.*`, as with headers. A
   * destination or key that needs another one is a configuration error. Default: any key.
   */
  readonly metadataKeys?: readonly string[] | undefined;
  /**
   * Further parts that can differ when a message is read again. It need not list the `mqb.src.*` keys outside
   * `originKeys`, which are assumed to differ.
   */
  readonly volatile?: readonly MessagePart[] | undefined;
  /** A `reply` disposition reaches the sender of the message. Default: `false`. */
  readonly replies: boolean;
  /**
   * The source detects its own end: in a drain, `receive` rejects with `endOfInput()` once everything has been read.
   * Default: `false`, in which case the runtime treats an idle timeout as the end.
   */
  readonly bounded: boolean;
  /**
   * Senders are clients that connect to mqb and wait for the result. Under the policy `fail`, a failed message is nacked
   * with its `permanent` error, which the source returns to that client, and the route continues. Default: `false`.
   */
  readonly listener: boolean;
  /**
   * The broker whose records the source reads, and its stream if a sink needs it. The source sets that system's restoration
   * metadata, such as `amqp_expiration`, itself, so a sink of the same system may act on it.
   */
  readonly system?: { readonly name: string; readonly stream?: string | undefined };
  /**
   * An ack consumes the message or stores a position beyond it, so that the next run does not read it. Default: `true`.
   * A source that leaves its messages in place and stores no position declares `false`.
   */
  readonly advances: boolean;
  /**
   * The server does not pass this reader's messages to another one. A route that stops then calls `Consumer.stopReceiving` and
   * delivers the rest, even if `redelivery` is `durable`.
   */
  readonly finishesAtStop?: boolean;
}

/**
 * The capabilities of a source that reads a change stream, or whose positions a sink can store. A connector for a queue
 * or a topic can ignore them.
 */
export interface AdvancedInputCapabilities {
  /**
   * The source itself creates change events (`mqb.change.*`), so sinks apply them without `apply_changes: true`. A source
   * that only forwards the metadata of other senders must not declare it. Default: `false`.
   */
  readonly changes: boolean;
  /** The source sets `MessageBatch.positions` on request, so that a sink can store them. Default: `false`. */
  readonly tracksPositions?: boolean;
}

/** What a sink supports. An endpoint declares only what differs from the defaults, which promise nothing. */
export interface OutputCapabilities extends AdvancedOutputCapabilities, OutputCapabilitiesSlot {
  /** `send` resolves only after the target system has confirmed the write. Default: `false`. */
  readonly confirms: boolean;
  /**
   * The route calls `send` for one batch at a time, in the order received. Default: `true`. A sink that supports
   * concurrent sends declares `false`.
   */
  readonly ordered: boolean;
  /**
   * Set if no message may overtake one that has failed. The value is a clause for `mqb explain` that follows the name of the
   * output, such as `has batch_concurrency: 1`. `appliesChanges` and `idempotent.values` imply it.
   */
  readonly keepsOrder?: string | undefined;
  /** Set if writing a message again has no effect, provided that the listed parts are unchanged. Default: `false`. */
  readonly idempotent: Idempotence | false;
  /** For a sink that is not idempotent: why, and the setting that would change it. */
  readonly hazard?: ReplayHazard | undefined;
  /** The sink changes nothing, as with a query. Default: `false`. */
  readonly readOnly?: boolean;
  /** `send` can return `replied` outcomes. Default: `false`. */
  readonly replies: boolean;
  /**
   * Metadata keys that give the sink orders, which it takes from the configuration but not from a sender. The route marks
   * the values that it receives, so that `configuredValue` can tell them apart. Case, and `_` versus `-`, are ignored.
   * `*` stands for every key outside `mqb.*`.
   */
  readonly guardedKeys?: readonly string[];
  /**
   * The sink saves metadata from which a copy can restore the message, and names each key with `savedKey`. The route marks
   * the addresses of other systems that a broker delivers, as with `guardedKeys`. Default: `false`.
   */
  readonly savesMetadata?: boolean;
  /** The sink stores no metadata, like a table. As a route's `dead_letter`, it gets each letter as a JSON record. */
  readonly payloadOnly?: boolean;
}

/**
 * The capabilities of a sink that applies change events, stores source positions, or makes many batches durable at
 * once. They concern databases and files. A sink that writes each batch as it arrives can ignore them.
 */
export interface AdvancedOutputCapabilities {
  /** The sink applies change events (see `changeMode` in `@mqb/sdk/tables`), so the route's policy defaults to `fail`. */
  readonly appliesChanges?: boolean;
  /**
   * Set if the sink needs source positions. The value is the responsible setting, such as `name_by: source_position`,
   * and appears in the error for an input without positions. The input is opened with `OpenContext.positions`.
   */
  readonly requiresPositions?: string;
  /**
   * The sink stores `MessageBatch.positions` in the transaction of its writes, and skips the messages that it has stored.
   * With `requiredBy`, which names the responsible setting, a route that cannot provide the positions is invalid.
   */
  readonly storesPositions?: { readonly requiredBy?: string } | undefined;
  /**
   * Set if the sink writes all messages of a drain as one unit, through `AckContext.load`. The source is acknowledged before
   * that unit is committed, so one that `advances` is a configuration error, unless it is a pipe.
   */
  readonly load?:
    | {
        /** Names the responsible setting in errors, such as `load_mode: replace`. */
        readonly setting: string;
        /** The unit takes the place of everything that the target holds, so the input must be a whole data set. */
        readonly replaces: boolean;
        /** The hint for a source that cannot be loaded. By default, it suggests writing with a key. */
        readonly alternative?: string;
      }
    | undefined;
  /** The sink collects many batches before it stores them, as in a rolling file. See `AckContext.deferredAcks`. */
  readonly defersAcks?: boolean;
}

/** Optional tuning and diagnostic information about one side of an endpoint. */
export interface EndpointHints extends EndpointHintsSlot {
  /** Output: the route's `batch_size` if the user sets none. Structural endpoints inherit the largest of their children. */
  readonly defaultBatchSize?: number | undefined;
  /**
   * Input: what happens when several processes run the route.
   * - `shared`: they divide the messages, as in a queue, a consumer group or behind a load balancer.
   * - `standby`: one reads, and another takes over when it stops. See `AckContext.standby`.
   * - `independent` (default): they do not coordinate.
   */
  readonly scaling?: "shared" | "standby" | "independent" | undefined;
  /** Input: the setting that would make redelivery durable, such as `enable_nack: true`. Used in error hints. */
  readonly durableSetting?: string | undefined;
  /** Input: when messages are lost although redelivery is durable. A clause that is added to the reason of the guarantee. */
  readonly lossCondition?: string | undefined;
}

/** Applies the defaults to the capabilities that a source declares. */
export function resolveInputCapabilities(declared: Partial<InputCapabilities>): InputCapabilities {
  return {
    ...((declared.positions ?? "none") !== "none" && { originKeys: ["mqb.src.*"] }),
    ...declared,
    redelivery: declared.redelivery ?? "none",
    orderedCommit: declared.orderedCommit ?? true,
    positions: declared.positions ?? "none",
    stableIds: declared.stableIds ?? false,
    replies: declared.replies ?? false,
    bounded: declared.bounded ?? false,
    changes: declared.changes ?? false,
    listener: declared.listener ?? false,
    advances: declared.advances ?? true,
  };
}

/** Applies the defaults to the capabilities that a sink declares. */
export function resolveOutputCapabilities(declared: Partial<OutputCapabilities>): OutputCapabilities {
  return {
    ...declared,
    confirms: declared.confirms ?? false,
    ordered: declared.ordered ?? true,
    idempotent: declared.idempotent ?? false,
    replies: declared.replies ?? false,
  };
}
