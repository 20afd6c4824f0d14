import type { InputCapabilities } from "../contract/capabilities.ts";
import type { DeliveryPolicy } from "../contract/delivery-policy.ts";
import type { OnError } from "../contract/disposition.ts";
import type { RetryPlan } from "../contract/retry.ts";
import type { HandlerPlan } from "./check-handler.ts";
import { isOneToOne } from "./message-flow.ts";
import type { RouteOrder } from "./order.ts";
import type { ResolvedEndpoint, ResolvedInput, ResolvedOutput } from "./resolve.ts";
import type { RouteOptions } from "./route-options.ts";
import { withDescendants } from "./stored-positions.ts";

/** The members of a `RoutePlan` from which its policy is derived. */
interface PlannedRoute {
  readonly options: RouteOptions;
  readonly input: ResolvedInput;
  readonly handler: HandlerPlan | undefined;
  readonly output: ResolvedOutput;
  readonly deadLetter: ResolvedEndpoint | undefined;
  readonly order: RouteOrder;
  readonly responds: boolean;
  readonly storedPositions: object | undefined;
  readonly load: object | undefined;
  readonly onError: OnError;
  readonly retry: RetryPlan | undefined;
}

/** What a source reveals only when it is open. See the members of `Consumer`. */
export interface OpenFacts {
  readonly finite?: boolean | undefined;
  readonly acksIndividually?: boolean | undefined;
  readonly limitsDeliveries?: boolean | undefined;
  /** It implements `stopReceiving`. */
  readonly canUnsubscribe?: boolean;
  /** See `RouteRunOptions.failIfStuck`. */
  readonly failIfStuck?: boolean;
}

export function deliveryPolicy(route: PlannedRoute): DeliveryPolicy {
  const { options, input, handler, output, order } = route;
  const source = input.input;
  const sink = output.output;

  const isOrdered = order.scope !== "none";
  const losesAtStop = source.redelivery !== "durable" || source.isPipe === true;

  // Such a caller retries by itself. Other listeners keep a nacked message, or have already answered its sender.
  const hasWaitingCallers = source.listener && source.redelivery === "durable";

  const endpoints = [input, output].flatMap(withDescendants);
  const keepsBatches = handler?.isBatch === true || route.load !== undefined || endpoints.some(needsWholeBatches);

  const isIdentified = source.positions === "replayable" && source.stableIds && input.middlewares.every(isOneToOne);
  const needsReplay = order.scope === "all" || source.changes || route.storedPositions !== undefined || keepsBatches;

  return {
    afterNack: afterNackOf(source),
    losesAtStop,
    retries: !hasWaitingCallers && route.load === undefined,
    maxAttempts: options.maxAttempts,
    ...(route.retry && { retryDelaysMs: route.retry.delaysMs }),
    hasDeadLetter: route.deadLetter !== undefined,
    hasLetterFile: route.deadLetter === undefined && !hasWaitingCallers,
    onInvalid: options.onError === "drop" ? "tolerate" : route.onError,
    writesInTurn: (sink.ordered || isOrdered) && !repliesOvertake(route),
    repliesOvertake: repliesOvertake(route),
    keepsBatches,
    finishesReceivedAtStop: losesAtStop || source.listener,
    countsMessages: withDescendants(input).some(({ middlewares }) =>
      middlewares.some(({ effects }) => effects?.hazard),
    ),
    remembersSettled: isIdentified && !needsReplay,
    recyclesBuffers: !handler && sink.unsafeBufferReuse === true && ![input, output].some(retainsBatches),
    ...dependingOnSource(route, {}),
  };
}

/** Returns the final policy of a connection. */
export function afterOpen(
  plan: PlannedRoute & { readonly delivery: DeliveryPolicy },
  facts: OpenFacts,
): DeliveryPolicy {
  return { ...plan.delivery, ...dependingOnSource(plan, facts) };
}

function dependingOnSource(route: PlannedRoute, facts: OpenFacts) {
  const { finite = false, acksIndividually = false, canUnsubscribe = false, failIfStuck = false } = facts;
  const source = route.input.input;
  const isDrain = route.options.exitOnEmpty;
  const afterNack = afterNackOf(source);

  // A nack would rewind a log over finished messages, and put a queue's message behind newer ones.
  const isLog = source.orderedCommit && !acksIndividually;
  const mayNack = afterNack === "redelivered" && !isLog && route.order.scope === "none";
  // A redelivery would start the delays of `retry` again.
  const giveBack = mayNack && !route.retry?.hasDefaultAttempts ? "nack" : "retry";
  const withoutStore = afterNack === "lost" ? "drop" : giveBack;

  // Commits that queue behind one slow request would reach their limit and stop a responder, so it avoids them if it can.
  const commitsOvertake = acksIndividually && repliesOvertake(route) && route.input.middlewares.every(isOneToOne);

  // On a queue, reading ahead would use up deliveries. On a change stream, the sample would mix tables.
  const isRereadable = source.orderedCommit && afterNack === "redelivered" && !source.changes && !source.awaitsAcks;
  const mayPrefetch = isRereadable && route.options.concurrency === 1 && !route.handler && !route.retry;

  return {
    afterLastAttempt: route.retry?.store ? "retry" : withoutStore,
    limitsDeliveries: facts.limitsDeliveries ?? false,
    acksCumulatively: isLog || route.order.scope === "all",
    givesUp: isDrain || (failIfStuck && finite),
    commitsInOrder: source.orderedCommit && !commitsOvertake,
    readsBufferAtStop: canUnsubscribe && (source.redelivery !== "durable" || source.finishesAtStop === true),
    mayReadAhead: (isDrain || finite) && isRereadable,
    prefetchThreshold: (mayPrefetch ? route.output.hints.prefetchThreshold : undefined) ?? Number.POSITIVE_INFINITY,
  } as const;
}

function afterNackOf({ redelivery, listener }: InputCapabilities): DeliveryPolicy["afterNack"] {
  if (redelivery === "none") return "lost";
  return listener ? "returned" : "redelivered";
}

function repliesOvertake({ responds, order, input, output }: PlannedRoute): boolean {
  const needsOrder = order.scope === "all" || output.output.ordered || input.input.orderedReplies;
  return responds && !needsOrder;
}

function needsWholeBatches({ middlewares, output }: ResolvedEndpoint): boolean {
  // Such a sink writes one transaction, or one object, per batch.
  const key = output?.idempotent ? output.idempotent.key : undefined;
  const isKeyedByPosition = key?.includes("position") && !output?.storesPositions;
  return isKeyedByPosition || middlewares.some(({ effects }) => effects?.keepsBatches);
}

function retainsBatches({ children, middlewares }: ResolvedEndpoint): boolean {
  return children.length > 0 || middlewares.some(({ definition }) => !definition.unsafeBufferReuse);
}
