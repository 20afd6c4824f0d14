import type { ResolvedEndpoint } from "../../config/resolve.ts";
import type { AckContext, OpenContext, TableContext } from "../../contract/context.ts";
import type { References } from "../../contract/definition.ts";
import type { DeadLetters, Progress, Retries } from "../../contract/failures.ts";
import type { FieldChecks } from "../../contract/field-checks.ts";
import type { BatchHandler, Handler, HandlerModule, HandlerWrapper } from "../../contract/handler.ts";
import type { StoreContext } from "../../contract/plugin.ts";
import type { Session } from "../../contract/session.ts";
import type { MessageBatch } from "../../message/batch.ts";
import type { Registry } from "../../plugin/registry.ts";
import type { RouteSyntax } from "../failure/advice.ts";
import type { RouteRequests } from "../failure/requests.ts";
import type { AckGate } from "../state/ack-gate.ts";
import type { Pacer } from "../state/pacer.ts";
import type { Accounting } from "../status/accounting.ts";
import type { GuardedKeys } from "./provenance.ts";
import type { Reentry } from "./reentry.ts";
import type { SharedResources } from "./shared.ts";
import type { StartQueue } from "./start-queue.ts";

/** State shared by all endpoints of a bridge. */
export interface BridgeScope extends StoreContext {
  readonly registry: Registry;
  readonly references: References;
  readonly shared: SharedResources;
  readonly startQueue: StartQueue;
  /** See `OpenContext.atBridgeStop`. */
  readonly atStop: Set<() => Promise<void>>;
  /** See `BridgeOptions`. */
  readonly assertWritable?: ((path: string, isOpening?: boolean) => void) | undefined;
  readonly drainIdleMs: number;
  readonly graceMs?: number | undefined;
  readonly drainWaitsUntil?: number | undefined;
  readonly reuseBuffers: boolean;
  /** Absent outside a route. */
  readonly syntax?: RouteSyntax;
  readonly redact?: OpenContext["redact"];
  readonly loadHandler?: ((module: HandlerModule, baseDir: string) => Promise<Handler | BatchHandler>) | undefined;
}

/** State shared by the endpoints of one route connection. */
export interface OpenScope
  extends Pick<
    OpenContext,
    | "route"
    | "signal"
    | "drain"
    | "closing"
    | "routeInput"
    | "routeOutput"
    | "keepsOrder"
    | "storesDeadLetters"
    | "positions"
    | "messageLimit"
  > {
  // The unstable members of the context. They cannot be picked, because applications see this type without them.
  readonly accounting: Accounting;
  readonly retries?: Retries | undefined;
  readonly deadLetters?: DeadLetters | undefined;
  readonly progressAt?: ((path: string) => Progress | undefined) | undefined;
  readonly failsToRoute?: boolean | undefined;
  readonly handlerWrappers: Map<string, HandlerWrapper>;
  readonly beforeSend?: Map<string, (batch: MessageBatch) => MessageBatch> | undefined;
  /** See `Bridge.openPlanned`. Absent for an endpoint that does not carry the route's messages. */
  readonly adapt?: ((endpoint: ResolvedEndpoint) => ResolvedEndpoint) | undefined;
  readonly allowFaultInjection: boolean;
  readonly hasHandler?: boolean | undefined;
  readonly fieldChecks?: FieldChecks | undefined;

  readonly bridge: BridgeScope;
  readonly acks: AckContext & { readonly deferredAcks?: AckGate | undefined };
  readonly tables: Omit<TableContext, "describeInput"> & {
    /** Absent where payloads may differ from those that the route's input produced. */
    readonly describeInput?: TableContext["describeInput"] | undefined;
  };
  readonly requests?: RouteRequests | undefined;
  readonly pacer?: Pacer | undefined;
  /** The messages need their order because of their source or the key of a handler, so a sink must keep it even if it does not need it itself. */
  readonly hasKeyOrder?: boolean | undefined;
  /** Absent outside a route. */
  readonly guarded?: GuardedKeys;
  /** By path; outlives reconnects. */
  readonly sessions: Map<string, Session>;
  /** The open publishers that dead-letter middlewares wrap, by the middleware's path. */
  readonly reentries?: Map<string, Reentry> | undefined;
  /** Whether the route is still opening its endpoints. Absent outside a route. */
  readonly isOpening?: () => boolean;
}
