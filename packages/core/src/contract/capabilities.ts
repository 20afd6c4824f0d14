import type { EndpointHintsSlot, InputCapabilitiesSlot, OutputCapabilitiesSlot } from "../slots.ts";
import type { Idempotence, MessagePart, ReplayHazard } from "./effects.ts";

/** What a route promises about loss and duplicates. */
export type Guarantee = "at_most_once" | "at_least_once" | "effectively_once";

/**
 * What a source supports. `EndpointSide.capabilities` returns the members that differ from their defaults. They are
 * read when the configuration is validated, before anything connects.
 *
 * The route derives its delivery guarantee and its handling of failures from them, and the conformance suite tests
 * them. The route does not verify them, so a source that declares too much can lose messages.
 */
export interface InputCapabilities extends AdvancedInputCapabilities, InputCapabilitiesSlot {
  /**
   * What happens to a message that is not acked. Unless it is `durable`, the route is only `at_most_once`.
   * - `none` (default): it is lost. The route counts a nacked message as dropped.
   * - `in-process`: it is redelivered while the process runs, but not after a crash.
   * - `durable`: it is redelivered after a nack, a reconnect or a crash.
   */
  readonly redelivery: "none" | "in-process" | "durable";
  /**
   * Whether the route must commit deliveries in the order in which it received them. Default: `true`, because
   * committing an offset also acknowledges all earlier messages. A source that acks each message separately declares
   * `false`, so that a slow batch does not delay the commits of later ones.
   */
  readonly orderedCommit: boolean;
  /**
   * Whether messages arrive in the order in which they were sent.
   * - `kept`: they do, at least per partition. The default with `orderedCommit` or `listener`.
   * - `single-reader`: they do unless several readers compete for them. The default otherwise.
   * - `none`: the system has no order, like a standard SQS queue.
   *
   * If `OpenContext.keepsOrder` is set, the order must also hold after a crash or a reconnect: the source delivers the
   * unacknowledged messages first.
   */
  readonly order?: "kept" | "single-reader" | "none" | undefined;
  /**
   * The metadata keys that can hold the key by which the source orders its messages, such as Kafka's record key.
   * Default: none.
   *
   * The first of them that a message has is its default `HandlerOptions.key`, so messages with equal keys are handled
   * one at a time. Messages that have none of them are handled independently.
   */
  readonly orderKeys?: readonly string[] | undefined;
  /**
   * Whether the source can add its position (`mqb.src.*` metadata) to each message, which it does if
   * `OpenContext.positions` is set.
   * - `none` (default): it cannot.
   * - `transient`: it can, but the position may differ when the message is read again, like a row's number in a
   *   snapshot.
   * - `replayable`: a message has the same position every time it is read, like an offset in a log.
   */
  readonly positions: "none" | "transient" | "replayable";
  /**
   * Whether a message has the same id when it is redelivered or read again. Default: `false`. A sink that recognizes
   * duplicates by their id makes a route `effectively_once` only if this is set.
   */
  readonly stableIds: boolean;
  /**
   * The `mqb.src.*` keys that describe where a message was read, such as its offset or routing key. An entry may be a
   * prefix that ends with `*`. Default: `mqb.src.*` for a source with `positions`, otherwise none.
   *
   * The source adds these keys if `OpenContext.positions` is set. Handler results and the parts of a split message
   * inherit them.
   */
  readonly originKeys?: readonly string[] | undefined;
  /**
   * The metadata keys that a message can have in addition to `originKeys`. `*` stands for any key outside `mqb.src.*`,
   * as with headers that the sender chooses. Default: any key.
   *
   * If a destination or key of the route needs a metadata key that is not listed, the configuration is invalid.
   */
  readonly metadataKeys?: readonly string[] | undefined;
  /**
   * The parts of a message that can differ when it is read again, such as a delivery count in its metadata. Default:
   * none. A sink that is keyed by one of them does not make the route `effectively_once`.
   *
   * There is no need to list `mqb.src.*` keys: those outside `originKeys` are assumed to differ.
   */
  readonly volatile?: readonly MessagePart[] | undefined;
  /** Whether `commit` sends the message of a `reply` disposition to the sender of the request. Default: `false`. */
  readonly replies: boolean;
  /**
   * Whether the source detects its own end: if `OpenContext.drain` is set, `receive` rejects with `endOfInput()` once
   * everything has been read. Default: `false`, in which case a drain ends when no message has arrived for
   * `drain.idleMs` milliseconds.
   */
  readonly bounded: boolean;
  /**
   * Whether senders are clients that connect to mqb and wait for the result, as with an HTTP server. Default: `false`.
   *
   * Under `on_error: fail`, a failed message then does not stop the route. It is nacked with its `permanent` error,
   * which the source returns to that client.
   */
  readonly listener: boolean;
  /**
   * The kind of broker that the source reads, and the name of its stream if a sink needs it. Default: none.
   *
   * Declare it if the source copies the broker's message properties to metadata, such as `amqp_expiration`. A sink of
   * the same system then knows that the broker set these keys, and may restore the properties from them.
   */
  readonly system?: { readonly name: string; readonly stream?: string | undefined };
  /**
   * Whether an ack consumes the message or stores a position after it, so that the next run does not read it. Default:
   * `true`. A source that leaves its messages in place and stores no position declares `false`.
   */
  readonly advances: boolean;
  /**
   * Whether a route that stops first calls `Consumer.stopReceiving` and delivers the buffered messages, although
   * `redelivery` is `durable`. Default: `false`. Declare it if the server does not pass this reader's unacknowledged
   * messages to another reader, because they would otherwise wait until this one returns.
   */
  readonly finishesAtStop?: boolean;
}

/**
 * The capabilities of a source that reads a change stream, or whose positions a sink can store. A connector for a queue
 * or a topic can ignore them.
 */
export interface AdvancedInputCapabilities {
  /**
   * Whether the source itself creates change events (`mqb.change.*` metadata). Default: `false`. Sinks may then apply them
   * as inserts, updates and deletes without `apply_changes: true`.
   *
   * A source that only forwards the metadata of its senders must not declare it, because any sender could then delete
   * rows.
   */
  readonly changes: boolean;
  /**
   * Whether the source sets `MessageBatch.positions` if `OpenContext.acks.positionLink` is set, so that a sink with
   * `storesPositions` can skip the messages that it has already written. Default: `false`.
   */
  readonly tracksPositions?: boolean;
  /**
   * Whether a step on the way to a sink removes or merges messages, so that it does not receive consecutive `positions`.
   * Default: `false`. The route sets it from the effects of its steps; a source does not declare it.
   */
  readonly hasGaps?: boolean;
}

/**
 * What a sink supports. `EndpointSide.capabilities` returns the members that differ from their defaults. They are read
 * when the configuration is validated, before anything connects.
 *
 * The route derives its delivery guarantee from them and does not verify them, so a sink that declares too much can
 * lose or duplicate messages.
 */
export interface OutputCapabilities extends AdvancedOutputCapabilities, OutputCapabilitiesSlot {
  /**
   * Whether `send` resolves only after the target system has confirmed the write. Default: `false`, which makes the
   * route only `at_most_once`: the source is acknowledged when `send` resolves, so an unconfirmed write can be lost.
   */
  readonly confirms: boolean;
  /**
   * The route calls `send` for one batch at a time, in the order received. Default: `true`. A sink that supports
   * concurrent sends declares `false`.
   */
  readonly ordered: boolean;
  /**
   * Set it if no message may overtake one that has failed, for example because the sink replaces values by key.
   * Default: later messages may be written first, unless the sink applies change events or declares
   * `idempotent.values`.
   *
   * The value is the reason that `mqb explain` shows after the name of the output, such as `replaces values by key`.
   */
  readonly keepsOrder?: string | undefined;
  /**
   * The conditions under which writing a message again has no effect. Default: `false`. A route can be
   * `effectively_once` if the listed parts of a message are the same on every replay.
   */
  readonly idempotent: Idempotence | false;
  /**
   * For a sink that is not idempotent: what a replay causes, and the setting that would prevent it. It is shown with
   * the route's guarantee. Default: a generic explanation.
   */
  readonly hazard?: ReplayHazard | undefined;
  /**
   * Whether `send` changes nothing in the target system, as with a query, so that a replay has no effect. Default:
   * `false`. To allow dry runs, declare `EndpointSide.readOnly`.
   */
  readonly readOnly?: boolean;
  /** `send` can return `replied` outcomes. Default: `false`. */
  readonly replies: boolean;
  /**
   * The metadata keys that control the sink, such as one that selects a destination, and that a sender must not be able
   * to set. Default: none. Case, and `_` versus `-`, are ignored. `*` stands for every key outside `mqb.*`.
   *
   * The route marks the values of these keys as it receives them. Read them with the SDK's `configuredValue`, which
   * returns only a value that the route's own configuration has set.
   */
  readonly guardedKeys?: readonly string[];
  /**
   * Whether the sink saves metadata so that a later copy can restore the message, as a backup file does. Default:
   * `false`.
   *
   * A restored key such as `mqb.kafka.topic` can select a destination. The route therefore marks it, as with
   * `guardedKeys`, if it arrives from a broker of another system, where a sender chose it. The sink must take the
   * entries from the SDK's `savedMetadata`, which renames the marked keys.
   */
  readonly savesMetadata?: boolean;
  /**
   * Whether the sink stores only payloads, like a table. Default: `false`. As a route's `dead_letter`, it then gets
   * each letter as a JSON record, because the error in the metadata would otherwise be lost.
   */
  readonly payloadOnly?: boolean;
}

/**
 * The capabilities of a sink that applies change events, stores source positions, or makes many batches durable at
 * once. They concern databases and files. A sink that writes each batch as it arrives can ignore them.
 */
export interface AdvancedOutputCapabilities {
  /**
   * Whether the sink applies change events as inserts, updates and deletes (see `changeMode` in `@mqb/sdk/tables`).
   * Default: `false`. The route then keeps their order, and `on_error` defaults to `fail`, because a skipped change
   * would leave the target different from the source.
   */
  readonly appliesChanges?: boolean;
  /**
   * Set it if the sink needs the `mqb.src.*` position of each message. The route then opens its input with
   * `OpenContext.positions`. Default: not needed.
   *
   * The value is the responsible setting, such as `name_by: source_position`. It appears in the configuration error for
   * an input that has no positions.
   */
  readonly requiresPositions?: string;
  /**
   * Set it if the sink stores `MessageBatch.positions` in the same transaction as its writes, and skips the messages
   * that it has already stored. See `OpenContext.acks.positionLink`. Default: it stores none.
   *
   * `requiredBy` names the setting that demands this, such as `exactly_once`. With it, a route that cannot provide the
   * positions is invalid.
   */
  readonly storesPositions?: { readonly requiredBy?: string } | undefined;
  /**
   * Set it if the sink writes all messages of a drain as one unit, which it commits through `OpenContext.acks.load`.
   * Default: each batch is written separately.
   *
   * The source is acknowledged before that unit is committed, so a failed load would lose consumed messages. An input
   * that declares `advances` is therefore a configuration error, except for standard input.
   */
  readonly load?:
    | {
        /** Names the responsible setting in errors, such as `load_mode: replace`. */
        readonly setting: string;
        /** The load replaces all content of the target, so the input must be a whole data set. */
        readonly replaces: boolean;
        /** The hint for a source that cannot be loaded. By default, it suggests writing with a key. */
        readonly alternative?: string;
      }
    | undefined;
  /**
   * Whether the sink collects many batches before it stores them, as in a rolling file. Default: `false`. Such a sink
   * delays the acks of the source through `OpenContext.acks.deferredAcks`. With `"briefly"`, it only waits
   * for a sync, so the route may demand the acks often.
   */
  readonly defersAcks?: boolean | "briefly";
}

/** Tuning and diagnostic information about one side of an endpoint. It is read when the configuration is validated. */
export interface EndpointHints extends EndpointHintsSlot {
  /**
   * Output: the route's `batch_size`, in messages, if the user sets none. Default: 512. For a structural endpoint, the
   * default is the largest value of its nested endpoints.
   */
  readonly defaultBatchSize?: number | undefined;
  /**
   * Output: while the sink writes a batch of at least this many messages, the route reads the next one and applies its steps.
   * The sink still gets one send at a time. It takes effect in a route with cumulative positions and no handler.
   */
  readonly prefetchThreshold?: number | undefined;
  /**
   * Input: what happens when several processes run the route.
   * - `shared`: they divide the messages, as in a queue, a consumer group or behind a load balancer.
   * - `standby`: one reads, and another takes over when it stops. See `OpenContext.acks.standby`.
   * - `independent` (default): they do not coordinate.
   */
  readonly scaling?: "shared" | "standby" | "independent" | undefined;
  /**
   * Input: the setting that would make redelivery durable, such as `enable_nack: true`. It is suggested as the remedy
   * when the route is only `at_most_once`. Default: none.
   */
  readonly durableSetting?: string | undefined;
  /**
   * Input: when messages can be lost although redelivery is durable. The clause is appended to the reason of the
   * route's guarantee. Default: none.
   */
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
