// Opens an endpoint as a stack of layers. The innermost is the transport, which the plugin's `open` returns. Around it are
// the layers of the runtime, and around those the configured middlewares.

import type { RoutePlan } from "../../config/check-route.ts";
import { leavesGaps } from "../../config/gaps.ts";
import { mention } from "../../config/label.ts";
import { formatPath, type Path, splitPath } from "../../util/path.ts";
import { Problems } from "../../config/problems.ts";
import { type ResolvedEndpoint, type ResolvedMiddleware, resolveEndpoint } from "../../config/resolve.ts";
import { orAborted } from "../../contract/abort.ts";
import type { BacklogProbe } from "../../contract/backlog.ts";
import type { InputCapabilities, OutputCapabilities } from "../../contract/capabilities.ts";
import type { MiddlewareContext, NestedContext, OpenContext, Side } from "../../contract/context.ts";
import type { Consumer, Publisher } from "../../contract/endpoint.ts";
import { silentLogger } from "../../contract/log.ts";
import type { MaybePromise } from "../../contract/maybe-promise.ts";
import { coreErrors } from "../../errors/errors.ts";
import { markOrigin } from "../../errors/step.ts";
import { countingConsumer } from "../source/counting-consumer.ts";
import { withUnsettledLetters } from "../source/unsettled-letters.ts";
import type { Injector } from "../source/injector.ts";
import { overwrites } from "../../config/order.ts";
import { untilIdle } from "../source/until-idle.ts";
import { getOrCreate } from "../../util/get-or-create.ts";
import { type Closable, closeEndpoint } from "./close.ts";
import { layerGuard } from "./layer-guard.ts";
import {
  type Component,
  forwardsAll,
  isEndpoint,
  nestedInputScope,
  nestedOutputScope,
  ownContext,
  receivesAfter,
  standaloneScope,
} from "./context.ts";
import { type Describe, describeAfter, describeNothing } from "./describe.ts";
import { withErrorReplies } from "./error-replies.ts";
import { serialized, withoutOvertaking } from "./ordering.ts";
import { assertReadOnly, readOnlySupport, withoutCommits } from "./read-only.ts";
import { shareForReplay } from "./reentry.ts";
import type { BridgeScope, OpenScope } from "./scope.ts";

/**
 * Opens a source. A message passes through these layers, each of which is omitted if the route does not need it:
 *
 * 1. The transport.
 * 2. Dry run: discards commits. It is next to the transport, so that no other layer can reach the real `commit`.
 * 3. Requests: sends error replies. It is below the middlewares, because they can change a reply address.
 * 4. Idle timeout: ends the drain of an unbounded source. It is below the middlewares, because a source whose messages
 *    they filter or buffer is not idle.
 * 5. Last resort: if the route's source keeps nothing, its unsettled messages become dead letters when it closes.
 * 6. Injection: adds the messages of `Route.inject`, which the layers above treat like received ones.
 * 7. Provenance: marks the sender's metadata, before a middleware can set the same keys from the configuration.
 * 8. Counting: counts the received messages, before a middleware can remove or split them.
 * 9. The middlewares, from the last entry of the list to the first.
 * 10. Controls: exposes the members of the transport that the layers in between do not pass on.
 *
 * Rejects if `scope.signal` aborts.
 */
export async function openConsumer(
  resolved: ResolvedEndpoint,
  scope: OpenScope,
  injector?: Injector,
): Promise<Consumer> {
  const { definition, config } = resolved;
  if (scope.bridge.readOnly) checkReadOnly(resolved);

  const context = contextFor(resolved, "input", scope);
  let transport = await openUnlessAborted(scope, () => definition.input!.open(config, context));

  // The middlewares must know whether the route stops at an invalid message.
  if (transport.limitsDeliveries) scope.accounting.limitDeliveries();

  // A log of dead letters still gets its acks. They change nothing, and let its source free each batch.
  if (scope.bridge.readOnly && !scope.storesDeadLetters) transport = withoutCommits(transport);

  let source = transport;
  if (scope.requests && !readsNestedSources(resolved)) {
    source = scope.requests.wrap(source, transportCapabilities(resolved));
  }
  if (context.drain && needsIdleTimeout(resolved)) {
    source = untilIdle(source, resolved.label, scope, context.drain.waitsUntil);
  }
  const keepsUnsettled = scope.accounting.policy.losesAtStop && resolved.path.length === 1;
  if (keepsUnsettled && scope.deadLetters)
    source = withUnsettledLetters(source, scope.deadLetters, scope, context.session);
  if (injector) source = injector.wrap(source);

  scope.guarded?.collect(resolved);
  if (carriesSenderMetadata(resolved)) source = withProvenance(source, resolved, scope);

  const described = { consumer: source, describe: transport.describe?.bind(transport) };
  return withControls(await withInputMiddlewares(described, resolved, scope), transport);
}

/** A layer of a source, and the description of the messages that it delivers. */
interface DescribedConsumer {
  readonly consumer: Consumer;
  readonly describe: Describe | undefined;
}

/** Adds the counting layer and the middlewares. Without middlewares, the route counts the messages itself. */
async function withInputMiddlewares(
  source: DescribedConsumer,
  resolved: ResolvedEndpoint,
  scope: OpenScope,
): Promise<DescribedConsumer> {
  if (resolved.middlewares.length === 0) return source;

  // An early or deferred ack must not bypass the `commit` of any layer, so the guard follows each of them.
  const guard = layerGuard();
  let { describe } = source;

  const openLayer: OpenLayer<Consumer, InputCapabilities> = async (middleware, inner, context) => {
    const { definition, config } = middleware;
    const layer = await definition.input!(inner, config, withDescription(context, describe));

    const hasOwnDescription = layer.describe && layer.describe !== inner.describe && !definition.preservesPayload;
    describe = hasOwnDescription ? layer.describe?.bind(layer) : describeAfter(middleware, describe, context);

    // Metadata that comes out of a payload is the sender's too, but the provenance layer below could not see it.
    const guarded = guard(layer, context.path);
    return definition.restoresMetadata ? guard(withProvenance(guarded, resolved, scope), context.path) : guarded;
  };

  const counted = guard(countingConsumer(source.consumer, scope.accounting), "");
  const consumer = await openMiddlewares(counted, resolved, scope, openLayer);
  return { consumer, describe };
}

function withProvenance(inner: Consumer, resolved: ResolvedEndpoint, { guarded }: OpenScope): Consumer {
  return guarded ? guarded.markReceived(inner, resolved.input?.system?.name) : inner;
}

/** Lets the route reach the transport directly, so that a middleware only has to implement `receive` and `close`. */
function withControls({ consumer, describe }: DescribedConsumer, transport: Consumer): Consumer {
  const { finite, acksIndividually } = transport;
  const hasControls =
    finite || acksIndividually || describe || transport.describe || transport.stopReceiving || transport.handOver;
  if (consumer === transport || !hasControls) return consumer;

  const outermost: Consumer = {
    finite,
    acksIndividually,
    receive: (max, signal) => consumer.receive(max, signal),
    close: () => consumer.close(),
  };
  if (consumer.status) outermost.status = consumer.status.bind(consumer);
  if (describe) outermost.describe = describe;
  if (transport.stopReceiving) outermost.stopReceiving = transport.stopReceiving.bind(transport);
  if (transport.handOver) outermost.handOver = transport.handOver.bind(transport);
  return outermost;
}

function needsIdleTimeout(resolved: ResolvedEndpoint): boolean {
  return !transportCapabilities(resolved).bounded && !readsNestedSources(resolved);
}

function carriesSenderMetadata(resolved: ResolvedEndpoint): boolean {
  if (!resolved.definition.structural) return true;

  const { metadataKeys = ["*"] } = transportCapabilities(resolved);
  return metadataKeys.includes("*") && !readsNestedSources(resolved);
}

/** Each nested source has its own idle timeout and provenance layer, so the endpoint around them needs neither. */
function readsNestedSources({ definition, children }: ResolvedEndpoint): boolean {
  return definition.structural === true && children.some(({ side }) => side === "input");
}

/** The capabilities of a source before its middlewares change them. */
function transportCapabilities({ middlewares, input }: ResolvedEndpoint): InputCapabilities {
  return (middlewares.at(-1)?.below ?? input) as InputCapabilities;
}

/**
 * Opens a sink. A message passes through these layers, which open in the opposite order:
 *
 * 1. The middlewares, from the last entry of the list to the first. If the sink is `ordered`, they get one batch at a time.
 * 2. Reentry, directly below each dead-letter middleware: a replayed letter enters here, because it has already passed
 *    through the middlewares above.
 * 3. Provenance: marks the metadata of replies, before a middleware can set the same keys from the configuration.
 * 4. Order: has the records that overtook a failed one written again, before a middleware can retry the failed one.
 * 5. Error replies: reports them as failures, so that a middleware can retry or dead-letter the request.
 * 6. The transport.
 *
 * Rejects if `outer.signal` aborts.
 */
export async function openPublisher(resolved: ResolvedEndpoint, outer: OpenScope): Promise<Publisher> {
  const { definition, config, middlewares } = outer.adapt?.(resolved) ?? resolved;
  const capabilities = resolved.output!;
  if (outer.bridge.readOnly) checkReadOnly(resolved);

  const ownCapabilities = (middlewares[0]?.below ?? capabilities) as OutputCapabilities;
  const scope = scopeBelow(resolved, outer);
  const transportContext = { ...contextFor(resolved, "output", scope), declared: capabilities };
  scope.guarded?.collect(resolved);
  let sink = await openUnlessAborted(scope, () => definition.output!.open(config, transportContext));

  // The result of a query is data, even if it is a stored error reply.
  if (ownCapabilities.replies && !ownCapabilities.readOnly && !definition.structural)
    sink = withErrorReplies(sink, resolved.label);

  // A sink that makes concurrent requests would repeat those that were in flight, and gain no order by it.
  const followsKeyOrder = scope.hasKeyOrder && !scope.pacer?.hasStep(transportContext.path);
  if (scope.keepsOrder && !definition.structural && (followsKeyOrder || overwrites(ownCapabilities)))
    sink = withoutOvertaking(sink, resolved.label);

  // A nested sink's reply can be sent on to another sink. A remote system chose its metadata, so mark it, or that sink
  // would obey it as configuration.
  const isNestedSink = resolved.path.length > 1 && !definition.structural;
  if (scope.guarded && isNestedSink && capabilities.replies) sink = scope.guarded.markReplies(sink);

  const openLayer: OpenLayer<Publisher, OutputCapabilities> = (middleware, inner, context) => {
    let below = inner;
    if (scope.reentries && middleware.definition.deadLetters) {
      below = shareForReplay(inner, context, scope.reentries, scope.acks.deferredAcks);
    }

    const above = middlewares.slice(middlewares.indexOf(middleware) + 1);
    const described = withDescription(context, describeBelow(above, outer));
    return middleware.definition.output!(below, middleware.config, described);
  };
  const publisher = await openMiddlewares(sink, resolved, scope, openLayer);

  // Retries, lookups and the application may all call it concurrently. A `buffer` that got one call at a time would have
  // nothing to combine.
  return capabilities.ordered && !publisher.unsafeCombinesSends ? serialized(publisher) : publisher;
}

/**
 * Wraps an open sink in middlewares of either side of its route, for a replay. Each of them must have an `output`.
 * @param steps In the order in which a message passes them.
 */
export async function openSteps(
  steps: readonly ResolvedMiddleware[],
  sink: Publisher,
  target: ResolvedEndpoint,
  scope: OpenScope,
): Promise<Publisher> {
  // A handler may lie between the steps and the target, and keep their batches.
  const below = { ...target.output!, unsafeBufferReuse: false };
  const middlewares = steps.toReversed().map((step) => ({ ...step, below }));

  const openLayer: OpenLayer<Publisher, OutputCapabilities> = ({ definition, config }, inner, context) =>
    definition.output!(inner, config, context);
  return await openMiddlewares(sink, { ...target, middlewares }, scope, openLayer);
}

/** Withdraws the promises of the route that no longer hold for a sink behind its middlewares. */
function scopeBelow(resolved: ResolvedEndpoint, outer: OpenScope): OpenScope {
  const { middlewares } = resolved;
  const { routeInput } = outer;
  const takesFailures = middlewares.some(({ definition }) => definition.deadLetters);
  // Such a middleware may store state as soon as `send` resolves, so the batch must be durable by then.
  const needsDurableSend = middlewares.some(({ effects }) => !effects || effects.hazard);

  return {
    ...outer,
    routeInput: routeInput && leavesGaps(resolved) ? { ...routeInput, hasGaps: true } : routeInput,
    tables: {
      ...outer.tables,
      describeInput: describeBelow(middlewares, outer),
      peekInput: middlewares.every(forwardsAll) ? outer.tables.peekInput : undefined,
      receives: receivesAfter(middlewares, outer.tables.receives),
    },
    failsToRoute: outer.failsToRoute && !takesFailures,
    acks: needsDurableSend ? { ...outer.acks, deferredAcks: undefined } : outer.acks,
  };
}

/** Describes the route's messages after they have passed through these output middlewares. */
function describeBelow(middlewares: readonly ResolvedMiddleware[], outer: OpenScope): Describe | undefined {
  let describe = outer.tables.describeInput;
  for (const middleware of middlewares.toReversed()) {
    describe = describeAfter(middleware, describe, contextFor(middleware, "output", outer));
  }
  return describe;
}

/** Gives a middleware the description of the messages that reach it, instead of those that reach the transport. */
function withDescription<Context extends OpenContext>(context: Context, describe: Describe | undefined): Context {
  return { ...context, tables: { ...context.tables, describeInput: describe ?? describeNothing } };
}

type OpenLayer<Layer, Capabilities> = (
  middleware: ResolvedMiddleware,
  inner: Layer,
  context: MiddlewareContext<Capabilities>,
) => MaybePromise<Layer>;

/** Opens the middlewares of an endpoint from the inside out. If one fails to open, closes the layers below it. */
async function openMiddlewares<Layer extends Closable, Capabilities>(
  innermost: Layer,
  resolved: ResolvedEndpoint,
  scope: OpenScope,
  openLayer: OpenLayer<Layer, Capabilities>,
): Promise<Layer> {
  const { type, config, hints, side, middlewares } = resolved;
  const probe = () => openBacklog({ name: scope.route, input: resolved }, scope.bridge, scope.sessions, scope.signal);
  const innermostFirst = side === "input" ? middlewares.toReversed() : middlewares;
  let outermost = innermost;

  for (const [index, middleware] of innermostFirst.entries()) {
    const inner = outermost;
    // Output middlewares recycle their own buffers if the sink allows it, so the bridge's setting must reach them too.
    const below = scope.bridge.reuseBuffers ? middleware.below : { ...middleware.below, unsafeBufferReuse: false };

    try {
      const context = {
        ...contextFor(middleware, side, scope),
        endpoint: { type, config, hints, middlewares: innermostFirst.slice(0, index) },
        below: below as Capabilities,
        children: middleware.children,
        openBacklog: side === "input" ? probe : undefined,
      };
      outermost = await openUnlessAborted(scope, () => openLayer(middleware, inner, context));
    } catch (error) {
      markOrigin(error, formatPath(middleware.path));
      await closeEndpoint(inner, side === "input" ? "source" : "target", scope);
      throw error;
    }
  }
  return outermost;
}

/** Rejects as soon as the signal aborts, and closes an endpoint that opens later. */
async function openUnlessAborted<T extends Closable>({ signal }: OpenScope, open: () => MaybePromise<T>): Promise<T> {
  const opening = (async () => await open())();
  try {
    return await orAborted(opening, signal);
  } catch (error) {
    if (signal.aborted) opening.then((late) => late.close()).catch(() => {});
    throw error;
  }
}

/** Rejects a dry run before anything opens. The endpoints nested in a structural one are checked when they open. */
function checkReadOnly(resolved: ResolvedEndpoint): void {
  const { side, definition, config, middlewares } = resolved;
  if (!definition.structural) assertReadOnly(mention(resolved), definition[side]!.readOnly, config);
  for (const middleware of middlewares)
    assertReadOnly(`the step "${middleware.name}"`, middleware.definition.readOnly, middleware.config);
}

/** Calls `EndpointDefinition.reserve` of a source, if it has one. */
export function reserveInput(resolved: ResolvedEndpoint, scope: OpenScope): void {
  if (!scope.bridge.readOnly) resolved.definition.reserve?.(resolved.config, contextFor(resolved, "input", scope));
}

/** A route, or an input outside any route. */
interface ProbedRoute extends Partial<Pick<RoutePlan, "options" | "positions">> {
  readonly name: string;
  readonly input: ResolvedEndpoint;
}

/** Calls `EndpointDefinition.openBacklog` of a route's input with a read-only context. */
export async function openBacklog(
  { name: route, input, options, positions = false }: ProbedRoute,
  bridge: BridgeScope,
  sessions: OpenScope["sessions"],
  signal: AbortSignal,
): Promise<BacklogProbe | undefined> {
  const scope = {
    ...standaloneScope({ bridge: { ...bridge, log: silentLogger, readOnly: true }, route, signal, sessions }),
    drain: options?.exitOnEmpty ? { endsAtBacklog: options.drainEnd === "backlog" } : undefined,
    positions,
  };
  return await input.definition.openBacklog?.(input.config, contextFor(input, "input", scope));
}

/**
 * Describes a route's messages for a target that is opened without its source, as in a replay. The target would otherwise
 * choose other types than it does in the route: a number from a CSV file would be stored as a string.
 * @param outputSteps The middlewares of the output that the messages have passed, in that order.
 * @returns `undefined` if nothing is known. The function rejects if the source cannot be opened.
 */
export function describeWithoutSource(
  { input, handler }: RoutePlan,
  outputSteps: readonly ResolvedMiddleware[],
  scope: OpenScope,
): Describe | undefined {
  // A broker has no columns, so it need not be reachable.
  const isBroker = input.input.system !== undefined;
  if (handler || isBroker || readOnlySupport(input.definition.input?.readOnly, input.config) !== true) return undefined;

  const results = new Map<string | undefined, ReturnType<Describe>>();
  let describe: Describe | undefined = (table) => getOrCreate(results, table, () => askSource(input, table, scope));
  for (const step of [...input.middlewares.toReversed(), ...outputSteps]) {
    describe = describeAfter(step, describe, contextFor(step, "output", scope));
  }
  return describe;
}

/** Opens a source without side effects and without its middlewares, only to get its description. */
async function askSource(input: ResolvedEndpoint, table: string | undefined, scope: OpenScope): ReturnType<Describe> {
  const bridge = { ...scope.bridge, log: silentLogger, readOnly: true };
  const source = await openConsumer({ ...input, middlewares: [] }, { ...scope, bridge });
  try {
    return (await source.describe?.(table)) ?? [];
  } finally {
    await closeEndpoint(source, "source", scope);
  }
}

/**
 * Resolves a standalone or nested endpoint.
 * @throws A `config` error that lists every problem.
 */
export function resolveToOpen(endpoint: unknown, side: Side, path: Path, scope: OpenScope): ResolvedEndpoint {
  const { registry, references } = scope.bridge;
  const problems = new Problems(path);
  const { requiredDelivery } = scope.tables;
  const resolved = resolveEndpoint(endpoint, side, { ...scope, registry, references, requiredDelivery }, problems);
  if (!resolved) throw coreErrors.INVALID_ENDPOINT({ problems: problems.errors });
  return resolved;
}

function contextFor(component: Component, side: Side, scope: OpenScope): OpenContext {
  return { ...ownContext(component, side, scope), nested: nestedContext(component, side, scope) };
}

/** A nested endpoint, such as a branch of a `fanout` or the target of a `dlq`, gets its own stack of layers. */
function nestedContext(parent: Component, side: Side, scope: OpenScope): NestedContext {
  const parentPath = isEndpoint(parent) ? parent.configPath : parent.path;
  const resolveChild = (endpoint: unknown, childSide: Side, path: string | Path): ResolvedEndpoint =>
    resolveToOpen(endpoint, childSide, [...parentPath, ...splitPath(path)], scope);

  return {
    async openConsumer(endpoint, path, { draining = false } = {}) {
      const child = resolveChild(endpoint, "input", path);
      const drain = scope.drain ?? (draining ? {} : undefined);
      const childScope = { ...nestedInputScope(parent, side, scope), drain };
      return await openConsumer(child, childScope);
    },

    async openPublisher(endpoint, path) {
      const child = resolveChild(endpoint, "output", path);
      return await openPublisher(child, nestedOutputScope(parent, side, scope));
    },

    async pin(endpoint, path) {
      if (scope.bridge.readOnly) return;

      const child = resolveChild(endpoint, "input", path);
      await child.definition.pin?.(child.config, contextFor(child, "input", scope));
    },

    reference: (name) => scope.bridge.references.get(name),
  };
}
