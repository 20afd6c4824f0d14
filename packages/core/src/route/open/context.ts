import { formatPath } from "../../util/path.ts";
import type { ResolvedEndpoint, ResolvedMiddleware } from "../../config/resolve.ts";
import { findStore } from "../../config/stores.ts";
import type { Closing, OpenContext, Side, TableContext } from "../../contract/context.ts";
import { Session } from "../../contract/session.ts";
import { UNPACED } from "../../contract/slow-step.ts";
import { type StateStore, type StoreOptions, storeScheme } from "../../contract/store.ts";
import { nameStep } from "../failure/advice.ts";
import { Accounting, NestedAccounting, sideInputAccounting } from "../status/accounting.ts";
import { describeNothing } from "./describe.ts";
import { getOrCreate } from "../../util/get-or-create.ts";
import { assertReadOnly, withWritesInMemory } from "./read-only.ts";
import type { BridgeScope, OpenScope } from "./scope.ts";

export type Component = ResolvedEndpoint | ResolvedMiddleware;

export function isEndpoint(component: Component): component is ResolvedEndpoint {
  return "type" in component;
}

/** Creates the context of an endpoint or middleware, except for `nested`. */
export function ownContext(component: Component, side: Side, scope: OpenScope): Omit<OpenContext, "nested"> {
  // The named members are private to the runtime.
  const {
    bridge,
    sessions,
    pacer,
    isOpening,
    deadLetters,
    adapt: _adapt,
    hasKeyOrder: _hasKeyOrder,
    reentries: _reentries,
    guarded: _guarded,
    requests: _requests,
    ...visible
  } = scope;
  const name = isEndpoint(component) ? component.type : component.name;
  const path = formatPath(component.path);
  // A nested input that stays empty must not delay the others.
  const waitsUntil = path === "input" ? bridge.drainWaitsUntil : undefined;

  return {
    ...visible,
    path,
    stepName: isEndpoint(component) ? undefined : bridge.syntax && nameStep(component.path, bridge.syntax),
    side,
    isCopy: bridge.syntax?.form === "copy",
    drain: scope.drain && { ...scope.drain, idleMs: bridge.drainIdleMs, waitsUntil },
    stopsAtFailure: scope.failsToRoute && scope.accounting.stopsAtInvalid(),
    hasDeadLetter: deadLetters !== undefined && scope.accounting.policy.hasDeadLetter,
    deadLetters: deadLetters && { write: (step, failures, signal) => deadLetters.write(step, failures, signal, path) },
    reportDropped(id, error, count = 1) {
      // The messages are not in flight: they were either nacked or never received.
      scope.accounting.receive(count);
      scope.accounting.drop(count, id, error);
    },
    tables: { ...scope.tables, describeInput: scope.tables.describeInput ?? describeNothing },
    slowStep: (concurrency) =>
      (side === "output" && pacer?.register({ path, isSink: isEndpoint(component) }, concurrency)) || UNPACED,
    session: getOrCreate(sessions, path, () => new Session()),

    log: bridge.log.module?.(name) ?? bridge.log,
    clock: bridge.clock,
    baseDir: bridge.baseDir,
    readOnly: bridge.readOnly,
    assertWritable: writeCheck(bridge, isOpening),
    redact: bridge.redact,

    atBridgeStop: bridge.atStop,
    local: bridge.local,
    share: (key, create, dispose) => bridge.shared.acquire(key, create, dispose),
    openStore: (url, options) => openStore(url, bridge, options, isOpening),
    service: bridge.registry.service,
  };
}

/** Returns the bridge's `assertWritable` as a component calls it, with only the path. */
function writeCheck({ assertWritable }: BridgeScope, isOpening?: () => boolean): OpenContext["assertWritable"] {
  return assertWritable && ((path) => assertWritable(path, isOpening?.()));
}

/** Opens a state store of the bridge's plugins by its URL. A bare path is a `file:` URL. */
export async function openStore(
  url: string,
  bridge: BridgeScope,
  options?: StoreOptions,
  isOpening?: () => boolean,
): Promise<StateStore> {
  const { log, clock, baseDir, local, readOnly } = bridge;
  const assertWritable = writeCheck(bridge, isOpening);
  const definition = findStore(url, bridge.registry);
  if (readOnly) assertReadOnly(`the state store "${storeScheme(url) ?? "file"}:"`, definition.readOnly);
  const store = await definition.open(url, { log, clock, baseDir, local, readOnly, assertWritable }, options);
  return readOnly ? withWritesInMemory(store) : store;
}

/** The scope of an endpoint that is opened outside the connection of a route. */
export function standaloneScope(own: Pick<OpenScope, "bridge" | "route" | "signal" | "sessions">): OpenScope {
  return {
    ...own,
    accounting: new Accounting(),
    handlerWrappers: new Map(),
    allowFaultInjection: false,
    closing: () => undefined,
    acks: { standby: () => () => {} },
    tables: { receives: "some" },
    positions: false,
  };
}

/** The scope of a source that `parent`, which is on `side` of the route, opens. */
export function nestedInputScope(parent: Component, side: Side, scope: OpenScope): OpenScope {
  if (side === "input") {
    const accounting = new NestedAccounting(scope.accounting);
    return { ...(isEndpoint(parent) ? scope : withoutLinks(scope)), accounting };
  }

  // The output reads this source, and continues to do so after the route has stopped reading its own.
  const closing = (): Closing | undefined => {
    const ofRoute = scope.closing();
    return ofRoute && { ...ofRoute, stoppedReading: false };
  };
  return { ...withoutLinks(scope), accounting: sideInputAccounting(scope.accounting), closing };
}

/** The scope of a sink that `parent`, which is on `side` of the route, opens. */
export function nestedOutputScope(parent: Component, side: Side, scope: OpenScope): OpenScope {
  const carriesRouteMessages = isEndpoint(parent) && side === "output";
  const forwardsPayloads = side === "output" && parent.definition.preservesPayload;
  const isDeadLetterSink = !isEndpoint(parent) && parent.definition.deadLetters;
  const { tables } = scope;

  return {
    ...(carriesRouteMessages ? scope : withoutLinks(scope)),
    tables: {
      ...tables,
      describeInput: forwardsPayloads ? tables.describeInput : undefined,
      peekInput: carriesRouteMessages && forwardsAll(parent) ? tables.peekInput : undefined,
      receives: isEndpoint(parent) ? receivesAfter([parent], tables.receives) : "some",
    },
    failsToRoute: forwardsPayloads && isEndpoint(parent) && scope.failsToRoute,
    storesDeadLetters: scope.storesDeadLetters || isDeadLetterSink,
  };
}

/**
 * These links decide when the route's source is acked. An endpoint that does not carry the route's messages, such as that
 * of a lookup, must not take part in them.
 */
export function withoutLinks(scope: OpenScope): OpenScope {
  return {
    ...scope,
    acks: { standby: scope.acks.standby },
    tables: { ...scope.tables, peekInput: undefined },
    keepsOrder: false,
    adapt: undefined,
    pacer: undefined,
    requests: undefined,
    retries: undefined,
    deadLetters: undefined,
  };
}

/** How much of the route's input passes through these components, given how much of it reaches them. */
export function receivesAfter(
  components: readonly Component[],
  before: TableContext["receives"],
): TableContext["receives"] {
  if (before === "all" && components.every(forwardsAll)) return "all";
  return before !== "some" && components.every(forwardsAllTables) ? "all-tables" : "some";
}

/** Whether a middleware or a structural endpoint passes on every message with its payload. */
export function forwardsAll({ definition, effects }: Component): boolean {
  return definition.preservesPayload === true && !!effects && !effects.selectsBy && !effects.removesDuplicates;
}

/** Whether a middleware or a structural endpoint selects nothing but the rows of a change stream, by their columns. */
function forwardsAllTables({ effects }: Component): boolean {
  if (!effects) return false;

  const { selectsBy, selectsRows } = effects;
  return !selectsBy || (selectsRows !== undefined && !selectsBy.some((part) => part.startsWith("metadata")));
}
