// What the stages share, from the longest lifetime to the shortest. None of it references a stage.

import type { RoutePlan } from "../../config/check-route.ts";
import type { Clock } from "../../util/clock.ts";
import type { DeliveryPolicy } from "../../contract/delivery-policy.ts";
import type { DeadLetters } from "../../contract/failures.ts";
import type { HandlerWrapper } from "../../contract/handler.ts";
import type { Logger } from "../../contract/log.ts";
import type { MessageBatch } from "../../message/batch.ts";
import type { Wakeup, Yielder } from "../../util/async.ts";
import type { Attempts } from "../failure/attempts.ts";
import type { HandlerCaller } from "../handler/caller.ts";
import type { Injector } from "../source/injector.ts";
import type { AckGate } from "../state/ack-gate.ts";
import type { Assignments } from "../state/assignment.ts";
import type { FinishedWork } from "../state/finished-work.ts";
import type { InFlight } from "../state/in-flight.ts";
import type { Pacer } from "../state/pacer.ts";
import type { Phase } from "../state/phase.ts";
import type { ProgressTracker } from "../state/progress.ts";
import type { Watchdog } from "../state/watchdog.ts";
import type { Accounting } from "../status/accounting.ts";
import type { AttentionMonitor } from "../status/attention.ts";
import type { HealthMonitor } from "../status/health.ts";
import type { LagTracker } from "../status/lag.ts";

/** Created by the route. It outlives reconnects. */
export interface RouteContext {
  readonly plan: RoutePlan;
  readonly clock: Clock;
  readonly log: Logger;
  readonly handler: HandlerCaller | undefined;
  readonly attempts: Attempts;
  /** Absent if the source does not redeliver. */
  readonly finishedWork: FinishedWork | undefined;
  readonly health: HealthMonitor;
  readonly attention: AttentionMonitor;
  readonly lag: LagTracker;
  /** Aborts when the route is told to stop. */
  readonly stopping: AbortSignal;
  /** Wakes the reader when it may be able to read again. */
  readonly capacityChanged: Wakeup;
  /** Returns how many more messages the route's `limit` allows. */
  readonly remaining: () => number;
  /** While this returns `true`, no further batch is requested. */
  readonly isPaused: () => boolean;
  /** Called with each non-empty batch that the input delivers. Must not throw. */
  readonly onBatch: (batch: MessageBatch) => void;
  /** Called after a commit advances the source. `isOpen` is `false` if the connection is already ending. */
  readonly onProgress: (isOpen: boolean) => void;
}

/** Created by a connection, while it opens the endpoints. */
export interface ConnectionContext extends RouteContext {
  readonly policy: DeliveryPolicy;
  /** The counters of this connection. They add to those of the route. */
  readonly accounting: Accounting;
  readonly assignments: Assignments;
  readonly pacer: Pacer;
  /** Set if a sink may accept messages before they are durable. */
  readonly gate: AckGate | undefined;
  readonly deadLetters: DeadLetters | undefined;
  /** Set if the route is interactive. */
  readonly injector: Injector | undefined;
  readonly handlerWrappers: ReadonlyMap<string, HandlerWrapper>;
  /** Aborts when the connection has closed. */
  readonly closed: AbortSignal;
}

/** Created by the pump, once the endpoints are open. */
export interface FlowContext extends ConnectionContext {
  readonly phase: Phase;
  readonly inFlight: InFlight;
  readonly progress: ProgressTracker;
  readonly watchdog: Watchdog;
  readonly yielder: Yielder;
}
