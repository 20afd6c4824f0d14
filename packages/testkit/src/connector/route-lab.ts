import { type Bridge, createBridge, createRegistry, type Route } from "@mqb/core";
import {
  type Clock,
  type Consumer,
  type EndpointDefinition,
  type OpenContext,
  type OutputCapabilities,
  PLUGIN_BRAND,
  type Plugin,
  type PluginDefinition,
  type Publisher,
  type RouteConfig,
  type Session,
  type Side,
  type BacklogProbe,
  type MaybePromise,
} from "@mqb/core/plugin";
import type { RecordingLogger } from "../fakes/logger.ts";
import { fakePlugin } from "../fakes/plugin.ts";
import type { FakeScope } from "../fakes/scope.ts";
import type { ConnectorUnderTest, TestTarget } from "./types.ts";

/** The defaults of a route are too short for a loaded machine, where a server can stall for seconds. */
const STARTUP_TIMEOUT_MS = 20_000;
const SERVER_DRAIN_IDLE_MS = 4000;

type Options = Omit<RouteConfig, "input" | "output" | "dead_letter"> & { readonly clock?: Clock };

interface InputOptions extends Options {
  /** The middleware configurations of the input. */
  readonly middlewares?: readonly unknown[];
  /** Overrides the target's configuration. */
  readonly config?: unknown;
  readonly limit?: number;
  /** Simulates a process restart: the route does not share the session of the test. Default: false. */
  readonly newSession?: boolean;
  /** Runs the route in a read-only bridge, as a dry run does. Default: false. */
  readonly readOnly?: boolean;
}

export interface RouteFromInput extends InputOptions {
  /** Overrides capabilities of the fake sink. */
  readonly sink?: Partial<OutputCapabilities>;
  /** The route's `dead_letter`. */
  readonly deadLetters?: Publisher;
}

/** Runs the tested endpoint in a route whose other end is a fake. */
export class RouteLab {
  /** The number of times routes opened the tested endpoint. */
  openCount = 0;
  /** Opens another backlog probe like the latest one of a route. Its measurements are not rate-limited. */
  openProbe: (() => MaybePromise<BacklogProbe | undefined>) | undefined;
  private readonly tested: ConnectorUnderTest;
  private readonly target: TestTarget;
  private readonly scope: FakeScope;
  private readonly log: RecordingLogger;
  private readonly sessions: Readonly<Record<Side, Session>>;
  private readonly bridges: Bridge[] = [];

  constructor(
    tested: ConnectorUnderTest,
    target: TestTarget,
    scope: FakeScope,
    log: RecordingLogger,
    sessions: Readonly<Record<Side, Session>>,
  ) {
    this.tested = tested;
    this.target = target;
    this.scope = scope;
    this.log = log;
    this.sessions = sessions;
  }

  /** A route from the tested source into a fake sink. */
  from(sink: Publisher, options: RouteFromInput = {}, extra: Partial<PluginDefinition> = {}): Route {
    const { sink: output = {}, deadLetters, ...rest } = options;
    const endpoints = { testkit_sink: { publisher: sink, output } };
    if (!deadLetters) return this.fromInput(fakePlugin(endpoints, extra), rest);

    const fakes = fakePlugin({ ...endpoints, testkit_letters: { publisher: deadLetters } }, extra);
    return this.fromInput(fakes, { ...rest, dead_letter: { testkit_letters: {} } });
  }

  /** A route from the tested source into a fake sink that declares `defersAcks`, and is opened for each connection. */
  fromDeferring(open: (context: OpenContext) => Publisher, options: InputOptions): Route {
    const output = { confirms: true, defersAcks: true };
    return this.fromInput(fakePlugin({ testkit_sink: { publisher: (_, context) => open(context), output } }), options);
  }

  /** A route from the tested source into a fake sink that is opened for each connection. */
  fromReopening(open: () => Publisher, options: InputOptions): Route {
    return this.fromInput(fakePlugin({ testkit_sink: { publisher: open } }), options);
  }

  private fromInput(fakes: Plugin, options: InputOptions & { readonly dead_letter?: unknown }): Route {
    const { middlewares, config = this.target.input, limit, newSession, readOnly, clock, ...rest } = options;
    const route = {
      startup_timeout_ms: STARTUP_TIMEOUT_MS,
      ...rest,
      input: { [this.tested.endpoint]: config, ...(middlewares && { middlewares }) },
      output: { testkit_sink: {} },
    };
    const bridge = this.bridge(fakes, clock, newSession, readOnly);
    return bridge.route<unknown>("test", route, { letterFile: false, ...(limit !== undefined && { limit }) });
  }

  /** A route from a fake source into the tested sink. */
  into(source: Consumer, options: Options & { readonly config?: unknown } = {}): Route {
    const { config = this.target.output, clock, ...rest } = options;
    const input = { orderedCommit: true, bounded: true, positions: "transient" } as const;
    return this.bridge(fakePlugin({ testkit_source: { consumer: () => source, input } }), clock).route<unknown>(
      "test",
      {
        startup_timeout_ms: STARTUP_TIMEOUT_MS,
        ...rest,
        input: { testkit_source: {} },
        output: { [this.tested.endpoint]: config },
      },
      { letterFile: false },
    );
  }

  async stop(): Promise<void> {
    for (const bridge of this.bridges) await bridge.stop({ graceMs: 0 });
  }

  private bridge(fakes: Plugin, clock: Clock | undefined, newSession = false, readOnly = false): Bridge {
    const { plugin, plugins = [] } = this.tested;
    const registry = createRegistry([...[plugin, ...plugins].map((one) => this.scoped(one, newSession)), fakes]);
    const idle = this.tested.fixture.server && { drainIdleMs: SERVER_DRAIN_IDLE_MS };
    const bridge = createBridge({ registry, log: this.log, readOnly, ...idle, ...(clock && { clock }) });
    this.bridges.push(bridge);
    return bridge;
  }

  /**
   * Binds the plugin's endpoints to the test's scope and session, so that endpoints opened directly and by routes share
   * in-process topics.
   */
  private scoped(plugin: Plugin, newSession: boolean): Plugin {
    const endpoints = Object.entries(plugin.endpoints ?? {}).map(([name, definition]) => {
      const { input, output, openBacklog } = definition;
      const bind = (context: OpenContext): OpenContext => {
        if (name === this.tested.endpoint) this.openCount++;
        return this.openContext(context, newSession);
      };
      const scoped: EndpointDefinition = {
        ...definition,
        ...(input && {
          input: { ...input, open: (config, context) => input.open(config, bind(context)) },
        }),
        ...(openBacklog && {
          openBacklog: (config, context) =>
            (this.openProbe = () =>
              openBacklog(config, {
                ...this.openContext(context, newSession),
                signal: new AbortController().signal,
              }))(),
        }),
        ...(output && {
          output: { ...output, open: (config, context) => output.open(config, bind(context)) },
        }),
      };
      return [name, scoped] as const;
    });
    return Object.freeze({ ...plugin, endpoints: Object.fromEntries(endpoints), [PLUGIN_BRAND]: true as const });
  }

  private openContext(context: OpenContext, newSession: boolean): OpenContext {
    const session = context.path === context.side && !newSession ? this.sessions[context.side] : context.session;
    const local: OpenContext["local"] = (key, create) => this.scope.local(key, create);
    const memory = this.tested.plugins?.find(({ stores }) => stores?.["memory"])?.stores?.["memory"];
    return {
      ...context,
      session,
      local,
      // Each route has its own bridge, but a checkpoint in memory must outlive it.
      openStore: async (url, options) =>
        memory && url.startsWith("memory:")
          ? memory.open(url, { ...context, local }, options)
          : context.openStore(url, options),
      share: (key, create, dispose) => this.scope.share(key, create, dispose),
    };
  }
}
