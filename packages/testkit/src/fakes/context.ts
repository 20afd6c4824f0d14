import { tmpdir } from "node:os";
import type { StoreOptions } from "@mqb/core/plugin";
import {
  type AckContext,
  type ChildEndpoint,
  type Clock,
  type InputCapabilities,
  type Logger,
  type MiddlewareContext,
  type NestedContext,
  type OpenContext,
  type OutputCapabilities,
  type Plugin,
  Session,
  type Side,
  type StateStore,
  sessionKey,
  type TableContext,
  UNPACED,
} from "@mqb/core/plugin";
import { Accounting } from "@mqb/core/unstable";
import { errors } from "../errors.ts";
import { FakeClock } from "./clock.ts";
import { type RecordingLogger, recordingLogger } from "./logger.ts";
import { openConsumer, openPublisher, pin } from "./nested.ts";
import { INPUT, OUTPUT } from "./plugin.ts";
import { FakeScope } from "./scope.ts";
import { FakeStateStore } from "./state-store.ts";

/** An `OpenContext` that defaults to a fake clock and a recording logger. */
export interface FakeContext<C extends Clock = FakeClock, L extends Logger = RecordingLogger>
  extends MiddlewareContext<FakeCapabilities> {
  readonly clock: C;
  readonly log: L;
  readonly scope: FakeScope;
  /** Aborts `signal`, as a route does when it cancels a start. */
  abort(reason?: unknown): void;
}

/** Covers both sides, so that one context can open a middleware on either. */
export type FakeCapabilities = InputCapabilities & OutputCapabilities;

export interface FakeContextOverrides<C extends Clock = FakeClock, L extends Logger = RecordingLogger>
  extends Partial<Omit<OpenContext, "clock" | "log" | "acks" | "tables" | "nested">> {
  /** The members of `acks` to replace. Default: no links, and a `standby` without effect. */
  readonly acks?: Partial<AckContext>;
  /** The members of `tables` to replace. Default: an input without a description. */
  readonly tables?: Partial<TableContext>;
  /** The members of `nested` to replace. Default: endpoints come from `plugins` and `references`. */
  readonly nested?: Partial<NestedContext>;
  /** Capabilities of the wrapped endpoint that differ from those of `fakePlugin`. */
  readonly below?: Partial<FakeCapabilities>;
  /** Capabilities of the endpoints nested in a middleware's configuration. Default: none. */
  readonly children?: FakeContext["children"];
  readonly clock?: C;
  readonly log?: L;
  /** Contexts with the same scope share `local` and `share`, like the routes of one bridge. */
  readonly scope?: FakeScope;
  /** Where nested endpoints, stores and the expression compiler are looked up. */
  readonly plugins?: readonly Plugin[];
  /** The values returned by `nested.reference`. */
  readonly references?: Readonly<Record<string, unknown>>;
}

/**
 * Creates a working `OpenContext` for opening an endpoint or middleware without a route. Nested endpoints and stores
 * come from `plugins`; the store `memory:` is built in and belongs to the scope.
 */
export function fakeContext<C extends Clock = FakeClock, L extends Logger = RecordingLogger>(
  overrides: FakeContextOverrides<C, L> = {},
): FakeContext<C, L> {
  const { scope = new FakeScope(), plugins = [], references = {}, signal, below, ...rest } = overrides;
  const clock = overrides.clock ?? (new FakeClock() as Clock as C);
  const log = overrides.log ?? (recordingLogger() as Logger as L);
  const controller = new AbortController();
  const context: FakeContext<C, L> = {
    route: "test",
    path: "input",
    side: "input",
    baseDir: tmpdir(),
    accounting: new Accounting(),
    allowFaultInjection: false,
    positions: false,
    session: new Session(),
    closing: () => undefined,
    hasDeadLetter: overrides.deadLetters !== undefined,
    reportDropped(id, error, count = 1) {
      context.accounting.receive(count);
      context.accounting.drop(count, id, error);
    },
    handlerWrappers: new Map(),
    slowStep: () => UNPACED,
    local: (key, create) => scope.local(key, create),
    share: (key, create, dispose) => scope.share(key, create, dispose),
    openStore: async (url, storeOptions) => openStore(url, plugins, scope, context, storeOptions),
    service: (name) => plugins.find((plugin) => plugin.services?.[name])?.services?.[name],
    endpoint: { type: "test", config: {}, middlewares: [] },
    children: [],
    ...rest,
    acks: { standby: () => () => {}, ...overrides.acks },
    tables: { describeInput: async () => [], receives: "some", ...overrides.tables },
    nested: {
      openConsumer: (endpoint, path, { draining = false } = {}) => {
        const drain = context.drain ?? (draining ? {} : undefined);
        return openConsumer(plugins, endpoint, { ...childContext(context, "input", path), drain });
      },
      openPublisher: (endpoint, path) => openPublisher(plugins, endpoint, childContext(context, "output", path)),
      pin: (endpoint, path) => pin(plugins, endpoint, childContext(context, "input", path)),
      reference: (name) => (Object.hasOwn(references, name) ? references[name] : undefined),
      ...overrides.nested,
    },
    below: { ...INPUT, ...OUTPUT, ...below },
    clock,
    log,
    scope,
    signal: signal ? AbortSignal.any([signal, controller.signal]) : controller.signal,
    abort: (reason) => controller.abort(reason),
  };
  return context;
}

/** Disposes of a session's resources, including those of nested endpoints, as a route does when it ends. */
export async function disposeSession(session: Session): Promise<void> {
  for (const nested of session.get(NESTED_SESSIONS)?.values() ?? []) await disposeSession(nested);
  for (const value of session.clear()) await value[Symbol.asyncDispose]();
}

const NESTED_SESSIONS = sessionKey<Map<string, Session>>("nested sessions");

/** The context of a nested endpoint, with its own path and a session tied to its owner's. */
function childContext<C extends OpenContext>(owner: C, side: Side, steps: ChildEndpoint["path"]): C {
  const path = [steps].flat().join(".");
  const sessions = owner.session.ensure(NESTED_SESSIONS, () => new Map());
  const key = `${side} ${path}`;
  const session = sessions.get(key) ?? new Session();
  sessions.set(key, session);
  return { ...owner, side, path: path.startsWith("[") ? owner.path + path : `${owner.path}.${path}`, session };
}

async function openStore(
  url: string,
  plugins: readonly Plugin[],
  scope: FakeScope,
  context: OpenContext,
  options: StoreOptions | undefined,
): Promise<StateStore> {
  const scheme = url.slice(0, url.indexOf(":"));
  for (const plugin of plugins) {
    const definition = plugin.stores?.[scheme];
    if (definition) return definition.open(url, context, options);
  }
  if (scheme !== "memory") throw errors.UNKNOWN_STORE({ url });
  return scope.local(`testkit store ${url}`, () => new FakeStateStore(context.clock)).view();
}
