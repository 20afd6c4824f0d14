// The members that `@mqb/core/unstable` adds to the contexts. They expose the runtime's bookkeeping to mqb's own plugins.
// No stable module may import this one, because its members would then be visible to every plugin.

import type { Accounting } from "./status/accounting.ts";
import type { DeadLetters, Progress, Retries } from "../contract/failures.ts";
import type { FieldChecks } from "../contract/field-checks.ts";
import type { HandlerWrapper } from "../contract/handler.ts";

declare module "../plugin.ts" {
  interface OpenContext {
    /** Counters that an input or input middleware updates when it removes, rejects or splits messages. */
    readonly accounting: Accounting;
    /** For a middleware of a route: how errors name it, such as `step 1 (lookup)`. See `markStep`. */
    readonly stepName?: string | undefined;
    /** For an input middleware: the policy for transient failures, if the route retries messages itself. */
    readonly retries?: Retries | undefined;
    /** For an input or input middleware: the route's open `dead_letter` if `hasDeadLetter` is set, or else its letter file. */
    readonly deadLetters?: DeadLetters | undefined;
    /** What `Bridge.stop` calls when all routes have ended. Absent in tests of one component. */
    readonly atBridgeStop?: Set<() => Promise<void>>;
    /** Returns the progress of a message that fails at a config path, for its dead letter. Absent outside a route. */
    readonly progressAt?: ((path: string) => Progress | undefined) | undefined;
    /** For an output endpoint: its resolved capabilities, including changes made by its middlewares. */
    readonly declared?: OutputCapabilities;
    /** On an output: a permanent failure reaches the route's policy, because no `dlq` or enclosing endpoint takes it. */
    readonly failsToRoute?: boolean | undefined;
    /**
     * The wrappers around each call of the route's handler, outermost first. A middleware sets an entry while it opens. Several
     * instances of it use one name, so that a call is wrapped once.
     */
    readonly handlerWrappers: Map<string, HandlerWrapper>;
    /**
     * Set for an output that the application sends to, at any depth. A middleware adds an entry while it opens. Each entry maps
     * a batch to one of the same length in the async context of the caller, which a `buffer` or a queue would otherwise lose.
     */
    readonly beforeSend?: Map<string, (batch: MessageBatch) => MessageBatch> | undefined;
    /** The route's `allow_fault_injection`. */
    readonly allowFaultInjection: boolean;
    /** The route has a handler, which may change payloads in any way. */
    readonly hasHandler?: boolean | undefined;
    /** The route is that of `mqb copy`, which has no folder of its own. */
    readonly isCopy?: boolean | undefined;
    /** Which missing fields fail the route. Absent outside a route. */
    readonly fieldChecks?: FieldChecks | undefined;
  }

  interface CheckContext {
    /** The route's `allow_fault_injection`. */
    readonly allowFaultInjection: boolean;
  }
}
