// The members that `@mqb/core/unstable` adds to batches, endpoints, capabilities and definitions. No stable module may
// import this one, because its members would then be visible to every plugin.

import type { Slab } from "../message/batch.ts";
import type { Side } from "./context.ts";

declare module "../plugin.ts" {
  interface MessageBatch {
    /** The buffer that holds all payloads, if there is one. It may also hold other data and must not be modified. */
    readonly unsafeSlab?: Slab;
    /** The size of a batch that creates its payloads on demand. The route counts it, because `byteLength` would create them. */
    readonly unsafeHeldBytes?: number;
  }

  interface Delivery {
    /**
     * Allows the source to overwrite the batch's memory. The route calls it after a commit that acked every message, and
     * only if it has no handler or nested endpoint and the sink and every middleware declare `unsafeBufferReuse`.
     */
    unsafeRecycle?(): void;
    /**
     * Lets the source forget the payloads of a delivery whose ack is deferred, if it can read them again after a reconnect.
     * The route then calls the returned function instead of `commit`, which acks every message, or abandons the delivery.
     * The function must not reference the batch. A wrapper with its own `commit` wraps it too, or omits this member.
     */
    unsafeDetach?: (() => (() => Promise<void>) | undefined) | undefined;
  }

  interface Consumer {
    /** The source ends by itself even if the route is not draining, like a query that runs once. */
    readonly finite?: boolean | undefined;
    /** The source declares `orderedCommit`, but has found after connecting that it acks each message separately. */
    readonly acksIndividually?: boolean | undefined;
    /** The server discards a message after some deliveries, as a quorum queue does, so stopping at one would not keep it. */
    readonly limitsDeliveries?: boolean | undefined;
    /**
     * For a listener whose route a reload replaces: keep the socket open, and let new requests wait for the next route, until
     * `successor` resolves. `receive` returns the requests that have already arrived and then throws `endOfInput()`.
     */
    handOver?(successor: Promise<void>): void;
  }

  interface Publisher {
    /**
     * Lets a sink encode a queued or prefetched batch while an earlier one is being written. It must not throw or have visible
     * effects: the matching `send` reports errors, and is never called if the route ends first.
     */
    unsafePrepareSend?(batch: MessageBatch): void;
    /**
     * Guarantees that overlapping sends are combined, and written one batch at a time in the order of the calls. They may
     * then overlap even if the sink is `ordered`. A wrapper omits this member.
     */
    readonly unsafeCombinesSends?: boolean | undefined;
  }

  interface InputCapabilities {
    /**
     * Set if no message may overtake one that has failed, whatever the output is. The route's policy then defaults to `fail`.
     * The value is a clause for `mqb explain` that follows the name of the input, such as `is an outbox`.
     */
    readonly keepsOrder?: string | undefined;
    /** A sender can match replies to its requests only by their order, as on a WebSocket. Default: `false`. */
    readonly orderedReplies?: boolean;
    /** With `changes`: the source reads a snapshot, so no event updates or deletes a row. Default: `false`. */
    readonly insertsOnly?: boolean | undefined;
    /** The source is a pipe. Reading consumes it whether or not messages are acked, and each run reads a whole data set. */
    readonly isPipe?: boolean;
    /** The source copies whole tables to its sink and keeps them equal, as `consume: mirror` does. */
    readonly mirrors?: boolean;
    /** At some point the source delivers nothing more until earlier messages are acked, as between two phases. */
    readonly awaitsAcks?: boolean;
  }

  interface OutputCapabilities {
    /** The sink delivers messages nowhere and exists to answer them, like `response`. Default: `false`. */
    readonly replyOnly?: boolean;
    /** Guarantees that neither the sink nor its client library references a batch or its bytes after `send` settles. */
    readonly unsafeBufferReuse?: boolean;
    /** The sink writes the fields of change events to typed columns, so the source must keep the standard forms of its values. */
    readonly writesChangesToColumns?: boolean;
    /** The sink applies the truncate event of a mirror's repeated copy at once, instead of replacing the old rows at its end. */
    readonly emptiesOnRecopy?: boolean;
    /**
     * The route keeps the order of the source's `orderKeys`, also across retries. Within a send, the sink must write the
     * messages of a key one at a time, and skip those behind a failed one.
     */
    readonly ordersByKey?: boolean;
  }

  interface EndpointDefinition<C> {
    /** Adds defaults to a raw configuration that is written under one of the `aliases`. */
    aliasConfig?(written: Readonly<Record<string, unknown>>, side: Side): Readonly<Record<string, unknown>>;
    /** Several plugins may register this endpoint, as the SQL drivers do. The first registration is used. */
    readonly shared?: true;
    /**
     * Called for a route's input before the output is opened. A listener uses it to respond "unavailable" instead of "not
     * found" until `open`. Does no I/O; keep the reservation in `context.session`.
     */
    reserve?(config: C, context: OpenContext): void;
  }

  interface MiddlewareDefinition<C> {
    /**
     * Writes the messages that the wrapped publisher rejects to its first child, with the SDK's `DEAD_LETTER` metadata. A replay
     * sends them to the wrapped publisher again. With its option `as_record`, it writes the results of `toLetterRecord`.
     */
    readonly deadLetters?: boolean;
    /**
     * The middleware creates fields of its own, as a parser of lines does. If nothing describes the messages that it receives,
     * `describe` is called with a partial description that has no columns.
     */
    readonly describesUnknownInput?: boolean;
    /** Guarantees that the middleware does not reference a batch or its bytes after `commit` or `send` settles. */
    readonly unsafeBufferReuse?: boolean;
  }
}
