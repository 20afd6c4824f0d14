/**
 * Zero-copy optimizations. They are not covered by semantic versioning, no plugin needs them to be correct, and misuse
 * corrupts payloads silently. Importing this module adds the `unsafe*` members to the contract types:
 *
 * ```ts
 * import type {} from "@mqb/core/unstable";
 * ```
 *
 * It also exports `GrowingBuffer` and `BufferPool`, for building slabs, and the parts of the runtime with which
 * `@mqb/schedule` implements a `Route`, the `dlq` middleware writes its letters, `@mqb/config` expands a short route
 * and `@mqb/bridge` converts bodies.
 *
 * `MQB_BUFFER_REUSE=off` disables recycling. `MQB_BUFFER_REUSE=poison` overwrites recycled buffers, for tests.
 * @module
 */

import type { Slab } from "./message/batch.ts";

export { fieldsFrom, type Slab, type SlabFields, slabBatch } from "./message/batch.ts";
export { BufferPool, GrowingBuffer, isSlabUtf8, poisonRecycled } from "./message/buffers.ts";

export { writesLetterRecords } from "./config/check-dead-letter.ts";
export { Problems } from "./config/problem.ts";
export { expressionsOf, resolveEndpoint } from "./config/resolve.ts";
export { isShortRoute } from "./config/short-form.ts";
export { classify, isUnfinished } from "./errors/classify.ts";
export { coreErrors } from "./errors/errors.ts";
export {
  decodeErrorReply,
  ERROR_REPLIES,
  ERROR_REPLY_KEY,
  type ErrorReply,
  encodeErrorReply,
  findReceivedError,
  isForRequester,
  parseErrorReply,
  receivedError,
} from "./errors/reply-error.ts";
export { describeValue, isMessage, jsonPayload, toMessage } from "./message/body.ts";
export { createBackoff } from "./route/reconnect.ts";
export { type DeadLetterOptions, DeadLetterWriter } from "./route/failure/dead-letters.ts";
export { DEAD_LETTER, fromLetterRecord, redeliveryKey, toLetterRecord } from "./route/failure/letter-format.ts";
export { describeGuarantee } from "./config/guarantee.ts";
export { callWrapped } from "./route/handler/caller.ts";
export type { Route, StopOptions } from "./route/route.ts";
export type { ScheduleContext } from "./route/scheduler.ts";
export { type RouteResult, type RouteState, type RouteStatus, roleOf } from "./route/status/status.ts";

declare module "./plugin.ts" {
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

  interface Publisher {
    /**
     * Lets an ordered sink encode a queued batch while an earlier one is being written. It must not throw or have visible
     * effects: the matching `send` reports errors, and is never called if the route ends first.
     */
    unsafePrepareSend?(batch: MessageBatch): void;
    /**
     * Guarantees that overlapping sends are combined, and written one batch at a time in the order of the calls. They may
     * then overlap even if the sink is `ordered`. A wrapper omits this member.
     */
    readonly unsafeCombinesSends?: boolean | undefined;
  }

  interface OutputCapabilities {
    /** Guarantees that neither the sink nor its client library references a batch or its bytes after `send` settles. */
    readonly unsafeBufferReuse?: boolean;
  }

  interface MiddlewareDefinition<C> {
    /** Guarantees that the middleware does not reference a batch or its bytes after `commit` or `send` settles. */
    readonly unsafeBufferReuse?: boolean;
  }
}
