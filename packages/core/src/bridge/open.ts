import { silentLogger } from "../contract/log.ts";
import type { RoutePlan } from "../config/check-route.ts";
import { formatPath, type Path, splitPath } from "../config/path.ts";
import { Problems } from "../config/problem.ts";
import { expressionsOf, type ResolvedEndpoint, type ResolvedMiddleware, resolveEndpoint } from "../config/resolve.ts";
import { findStore } from "../config/stores.ts";
import { orAborted } from "../contract/abort.ts";
import type { BacklogProbe } from "../contract/backlog.ts";
import type { InputCapabilities, OutputCapabilities } from "../contract/capabilities.ts";
import type { MiddlewareContext, OpenContext, Side } from "../contract/context.ts";
import type { Consumer, Publisher } from "../contract/endpoint.ts";
import type { MaybePromise } from "../contract/maybe-promise.ts";
import { Session } from "../contract/session.ts";
import { type StateStore, type StoreOptions, storeScheme } from "../contract/store.ts";
import { coreErrors } from "../errors/errors.ts";
import { Accounting, NestedAccounting, sideInputAccounting } from "../route/accounting.ts";
import { countingConsumer } from "../route/counting-consumer.ts";
import type { Injector } from "../route/injector.ts";
import { untilIdle } from "../route/until-idle.ts";
import { type Closable, closeEndpoint } from "./close.ts";
import { detachGuard } from "./detach-guard.ts";
import { getOrCreate } from "./get-or-create.ts";
import { assertReadOnly, withoutCommits, withWritesInMemory } from "./read-only.ts";
import { shareForReplay } from "./reentry.ts";
import type { BridgeScope, OpenScope } from "./scope.ts";

/**
 * Opens a source with its middlewares: the last entry of the list is next to the transport. Rejects if `scope.signal`
 * aborts.
 */
export async function openConsumer(
  resolved: ResolvedEndpoint,
  scope: OpenScope,
  injector?: Injector,
): Promise<Consumer> {
  const { definition, config, middlewares } = resolved;
  if (scope.bridge.readOnly) checkReadOnly(resolved);
  const context = contextFor(resolved, "input", scope);
  const raw = await openUnlessAborted(scope, () => definition.input!.open(config, context));
  // The ack of a `RetainedLog` has no effect, except that its source then forgets the batch.
  const opened = scope.bridge.readOnly && !scope.storesDeadLetters ? withoutCommits(raw) : raw;
  const drainable =
    scope.draining && needsIdleTimeout(resolved)
      ? untilIdle(opened, resolved.type, scope, context.drainWaitsUntil)
      : opened;
  const injected = injector?.wrap(drainable) ?? drainable;
  scope.guarded?.collect(resolved);
  const markReceived = (inner: Consumer): Consumer =>
    scope.guarded?.markReceived(inner, resolved.input?.system?.name) ?? inner;
  const source = carriesSenderMetadata(resolved) ? markReceived(injected) : injected;
  const guard = scope.deferredAcks ? detachGuard() : (layer: Consumer) => layer;
  const transport = middlewares.length > 0 ? guard(countingConsumer(source, scope.accounting)) : source;
  let describe: Describe | undefined = opened.describe?.bind(opened);
  const wrap: Wrap<Consumer, InputCapabilities> = async (one, inner, context) => {
    const describeInput = describe ?? (async () => []);
    const outer = await one.definition.input!(inner, one.config, { ...context, describeInput });
    const hasOwn = outer.describe && outer.describe !== inner.describe && !one.definition.preservesPayload;
    describe = hasOwn ? outer.describe!.bind(outer) : describeAfter(one, describe, context);
    return guard(one.definition.restoresMetadata ? markReceived(guard(outer)) : outer);
  };
  const consumer = await wrapped(transport, resolved, middlewares.toReversed(), scope, wrap);
  if (consumer === opened || !(describe || opened.describe || opened.stopReceiving || opened.handOver)) return consumer;
  return {
    finite: opened.finite,
    receive: (max, signal) => consumer.receive(max, signal),
    close: () => consumer.close(),
    ...(consumer.status && { status: () => consumer.status!() }),
    ...(describe && { describe }),
    ...(opened.stopReceiving && { stopReceiving: () => opened.stopReceiving!() }),
    ...(opened.handOver && { handOver: (successor: Promise<void>) => opened.handOver!(successor) }),
  };
}

/** The sources nested in a structural endpoint are marked themselves, below their middlewares. */
function carriesSenderMetadata({ definition, middlewares, input, children }: ResolvedEndpoint): boolean {
  if (!definition.structural) return true;
  const { metadataKeys = ["*"] } = (middlewares.at(-1)?.below ?? input) as InputCapabilities;
  return metadataKeys.includes("*") && !children.some(({ side }) => side === "input");
}

function checkReadOnly({ type, side, definition, config, middlewares }: ResolvedEndpoint): void {
  if (!definition.structural) assertReadOnly(`the ${side} "${type}"`, definition[side]!.readOnly, config);
  for (const one of middlewares) assertReadOnly(`the middleware "${one.name}"`, one.definition.readOnly, one.config);
}

type Describe = OpenContext["describeInput"];

/** Returns the description of what a middleware passes on, given that of what it receives. */
function describeAfter(
  { definition, config }: ResolvedMiddleware,
  describe: Describe | undefined,
  context: OpenContext,
): Describe | undefined {
  if (definition.preservesPayload || !describe) return describe;
  if (!definition.describe) return undefined;
  return async (name) => {
    const tables = await Promise.all(
      (await describe(name)).map(async (table) => await definition.describe!(table, config, context)),
    );
    return tables.every((table) => table !== undefined) ? tables : [];
  };
}

/** Whether a middleware or a structural endpoint passes on every message with its payload. */
export function forwardsAll({ definition, effects }: ResolvedEndpoint | ResolvedMiddleware): boolean {
  return definition.preservesPayload === true && !!effects && !effects.selectsBy && !effects.removesDuplicates;
}

/** Calls `EndpointDefinition.reserve` of a source, if it has one. */
export function reserveInput(resolved: ResolvedEndpoint, scope: OpenScope): void {
  if (!scope.bridge.readOnly) resolved.definition.reserve?.(resolved.config, contextFor(resolved, "input", scope));
}

/** The scope of an endpoint that is opened outside the connection of a route. */
export function standaloneScope(own: Pick<OpenScope, "bridge" | "route" | "signal" | "sessions">): OpenScope {
  return {
    ...own,
    accounting: new Accounting(),
    draining: false,
    allowFaultInjection: false,
    willReconnect: () => false,
    reachedEnd: () => false,
    standby: () => () => {},
    positions: false,
  };
}

/** Calls `EndpointDefinition.openBacklog` of a route's input with a read-only context. */
export async function openBacklog(
  { name: route, input, options, positions = false }: Pick<RoutePlan, "name" | "input"> & Partial<RoutePlan>,
  bridge: BridgeScope,
  sessions: OpenScope["sessions"],
  signal: AbortSignal,
): Promise<BacklogProbe | undefined> {
  const { exitOnEmpty: draining = false, drainEnd } = options ?? {};
  const scope = {
    ...standaloneScope({ bridge: { ...bridge, log: silentLogger, readOnly: true }, route, signal, sessions }),
    draining,
    endsAtBacklog: draining && drainEnd === "backlog",
    positions,
  };
  return await input.definition.openBacklog?.(input.config, contextFor(input, "input", scope));
}

/** Opens a sink with its middlewares: the first entry of the list is next to the transport. */
export async function openPublisher(resolved: ResolvedEndpoint, outer: OpenScope): Promise<Publisher> {
  const { definition, config, middlewares } = resolved;
  if (outer.bridge.readOnly) checkReadOnly(resolved);
  // The later entries handle a message first.
  const describeFrom = (index: number): Describe | undefined =>
    middlewares
      .slice(index)
      .reduceRight(
        (describe, one) => describeAfter(one, describe, contextFor(one, "output", outer)),
        outer.describeInput,
      );
  const scope = {
    ...outer,
    describeInput: describeFrom(0),
    receivesAll: outer.receivesAll && middlewares.every(forwardsAll),
    failsToRoute: outer.failsToRoute && !middlewares.some((one) => one.definition.deadLetters),
    // Such a middleware may store state as soon as `send` resolves.
    deferredAcks: middlewares.some(({ effects }) => !effects || effects.hazard) ? undefined : outer.deferredAcks,
  };
  const context = { ...contextFor(resolved, "output", scope), declared: resolved.output! };
  scope.guarded?.collect(resolved);
  const opened = await openUnlessAborted(scope, () => definition.output!.open(config, context));
  const marksReplies = resolved.path.length > 1 && !definition.structural && resolved.output!.replies;
  const transport = (marksReplies && scope.guarded?.markReplies(opened)) || opened;
  const wrap: Wrap<Publisher, OutputCapabilities> = (one, inner, context) => {
    const { reentries } = scope;
    const isShared = reentries && one.definition.deadLetters;
    const below = isShared ? shareForReplay(inner, context, reentries, scope.deferredAcks) : inner;
    const describeInput = describeFrom(middlewares.indexOf(one) + 1) ?? (async () => []);
    return one.definition.output!(below, one.config, { ...context, describeInput });
  };
  return await wrapped(transport, resolved, middlewares, scope, wrap);
}

/** A structural endpoint needs none: the sources nested in it have their own. */
function needsIdleTimeout({ definition, middlewares, input, children }: ResolvedEndpoint): boolean {
  const transport = (middlewares.at(-1)?.below ?? input) as InputCapabilities;
  return !transport.bounded && !(definition.structural && children.some(({ side }) => side === "input"));
}

type Wrap<T, C> = (one: ResolvedMiddleware, inner: T, context: MiddlewareContext<C>) => MaybePromise<T>;

/** Applies middlewares from the inside out. Closes the partial chain if one fails to open. */
async function wrapped<T extends Closable, C>(
  transport: T,
  { type, config, side }: ResolvedEndpoint,
  middlewares: readonly ResolvedMiddleware[],
  scope: OpenScope,
  wrap: Wrap<T, C>,
): Promise<T> {
  let end = transport;
  try {
    for (const [index, one] of middlewares.entries()) {
      const inner = end;
      // Output middlewares recycle their own buffers if the sink allows it.
      const below = scope.bridge.reuseBuffers ? one.below : { ...one.below, unsafeBufferReuse: false };
      const endpoint = { type, config, middlewares: middlewares.slice(0, index) };
      const context = { ...contextFor(one, side, scope), endpoint, below: below as C, children: one.children };
      end = await openUnlessAborted(scope, () => wrap(one, inner, context)).catch((error: unknown) => {
        scope.onMiddlewareFailed?.(error, context.path);
        throw error;
      });
    }
    return end;
  } catch (error) {
    await closeEndpoint(end, side, scope);
    throw error;
  }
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

/** Opens a state store of the bridge's plugins by its URL. A bare path is a `file:` URL. */
export async function openStore(url: string, bridge: BridgeScope, options?: StoreOptions): Promise<StateStore> {
  const { log, clock, baseDir, local, readOnly, assertWritable } = bridge;
  const definition = findStore(url, bridge.registry);
  if (readOnly) assertReadOnly(`the state store "${storeScheme(url) ?? "file"}:"`, definition.readOnly);
  const store = await definition.open(url, { log, clock, baseDir, local, readOnly, assertWritable }, options);
  return readOnly ? withWritesInMemory(store) : store;
}

/**
 * Resolves a standalone or nested endpoint.
 * @throws A `config` error that lists every problem.
 */
export function resolveToOpen(endpoint: unknown, side: Side, path: Path, scope: OpenScope): ResolvedEndpoint {
  const { registry, references } = scope.bridge;
  const problems = new Problems(path);
  const resolved = resolveEndpoint(endpoint, side, { registry, references, ...scope }, problems);
  if (!resolved) throw coreErrors.INVALID_ENDPOINT({ problems: problems.errors });
  return resolved;
}

/** Creates the context for an endpoint or middleware. */
function contextFor(of: ResolvedEndpoint | ResolvedMiddleware, side: Side, scope: OpenScope): OpenContext {
  const { bridge, sessions, reentries: _reentries, guarded: _guarded, onMiddlewareFailed: _onFailed, ...own } = scope;
  const [name, configPath] = "type" in of ? [of.type, of.configPath] : [of.name, of.path];
  const at = formatPath(of.path);
  const child = (endpoint: unknown, childSide: Side, relative: string | Path): ResolvedEndpoint =>
    resolveToOpen(endpoint, childSide, [...configPath, ...splitPath(relative)], scope);
  const nestedAccounting = (): Accounting =>
    side === "input" ? new NestedAccounting(scope.accounting) : sideInputAccounting(scope.accounting);
  // The endpoints of middlewares, and those on the other side, do not carry the route's messages.
  const linksFor = (childSide: Side): Pick<OpenScope, "positionLink" | "load" | "deferredAcks"> => {
    const links: Partial<OpenScope> = "type" in of && childSide === side ? scope : {};
    return { positionLink: links.positionLink, load: links.load, deferredAcks: links.deferredAcks };
  };
  return {
    ...own,
    stopsAtFailure: scope.failsToRoute && scope.accounting.policy.action() === "stop",
    path: at,
    side,
    log: bridge.log.module?.(name) ?? bridge.log,
    clock: bridge.clock,
    baseDir: bridge.baseDir,
    drainIdleMs: bridge.drainIdleMs,
    // A nested input that stays empty must not delay the others.
    drainWaitsUntil: at === "input" ? bridge.drainWaitsUntil : undefined,
    readOnly: bridge.readOnly,
    assertWritable: bridge.assertWritable,
    redact: bridge.redact,
    session: getOrCreate(sessions, at, () => new Session()),
    local: bridge.local,
    share: (key, create, dispose) => bridge.shared.acquire(key, create, dispose),
    async openConsumer(endpoint, relative, { draining = false } = {}) {
      const one = child(endpoint, "input", relative);
      const nestedScope = {
        ...scope,
        accounting: nestedAccounting(),
        draining: draining || scope.draining,
        ...linksFor("input"),
      };
      return await openConsumer(one, nestedScope);
    },
    async pin(endpoint, relative) {
      if (bridge.readOnly) return;
      const one = child(endpoint, "input", relative);
      await one.definition.pin?.(one.config, contextFor(one, "input", scope));
    },
    async openPublisher(endpoint, relative) {
      const forwards = side === "output" && of.definition.preservesPayload;
      const describeInput = forwards ? scope.describeInput : undefined;
      const failsToRoute = forwards && "type" in of && scope.failsToRoute;
      const receivesAll = "type" in of && scope.receivesAll && forwardsAll(of);
      const storesDeadLetters = scope.storesDeadLetters || (!("type" in of) && of.definition.deadLetters);
      const nestedScope = {
        ...scope,
        describeInput,
        failsToRoute,
        receivesAll,
        storesDeadLetters,
        ...linksFor("output"),
      };
      return await openPublisher(child(endpoint, "output", relative), nestedScope);
    },
    describeInput: scope.describeInput ?? (async () => []),
    openStore: (url, storeOptions) => openStore(url, bridge, storeOptions),
    reference: (name) => bridge.references.get(name),
    expressions: () => expressionsOf(bridge.registry, at),
    service: bridge.registry.service,
  };
}
