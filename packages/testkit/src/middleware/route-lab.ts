import { createBridge, createRegistry, type Route, type RouteResult } from "@mqb/core";
import { type Message, type Side, silentLogger } from "@mqb/core/plugin";
import { FakeClock } from "../fakes/clock.ts";
import { CollectingPublisher } from "../fakes/collecting-publisher.ts";
import { messages } from "../fakes/messages.ts";
import { fakePlugin } from "../fakes/plugin.ts";
import { RequeuingSource } from "./requeuing-source.ts";
import type { MiddlewareSubject } from "./types.ts";

const BATCH = 5;
const MESSAGES = 60;

/** A route on a fake clock, with the middleware between a requeuing source and a collecting sink. */
export class RouteLab {
  readonly subject: MiddlewareSubject;
  readonly concurrency: number;
  readonly sent: readonly Message[];
  readonly source: RequeuingSource;
  readonly sink = new CollectingPublisher();
  private readonly clock = new FakeClock();
  private readonly route: Route;

  constructor(subject: MiddlewareSubject, side: Side, concurrency: number, { listener = false } = {}) {
    const { tested } = subject;
    this.subject = subject;
    this.concurrency = concurrency;
    this.sent = Array.from({ length: MESSAGES }, (_, n) =>
      tested.message ? tested.message(n, side) : messages(1, { from: n, metadata: true })[0]!,
    );
    this.source = new RequeuingSource(this.sent);
    const fakes = fakePlugin({
      testkit_source: { consumer: this.source, input: { bounded: true, listener } },
      testkit_sink: { publisher: this.sink },
    });
    const { plugins = [], references = {}, allowFaultInjection = false, baseDir } = tested.context?.() ?? {};
    const registry = createRegistry([...new Set([tested.plugin, ...plugins]), fakes]);
    const directory = baseDir === undefined ? {} : { baseDir };
    // The scenarios cause failures on purpose, so the warnings of the route would only obscure the test report.
    const bridge = createBridge({
      registry,
      log: silentLogger,
      clock: this.clock,
      endpoints: references,
      ...directory,
    });
    const raw = typeof tested.config === "function" ? (tested.config as (side: Side) => unknown)(side) : tested.config;
    const middlewares = [{ [tested.middleware]: raw ?? {} }];
    this.route = bridge.route<unknown>(
      "test",
      {
        input: { testkit_source: {}, ...(side === "input" && { middlewares }) },
        output: { testkit_sink: {}, ...(side === "output" && { middlewares }) },
        concurrency,
        batch_size: BATCH,
        exit_on_empty: true,
        // Fake time must not expire this timeout while startup performs real I/O.
        startup_timeout_ms: 24 * 60 * 60 * 1000,
        allow_fault_injection: allowFaultInjection,
      },
      { letterFile: false },
    );
  }

  /** Starts in real time, because opening may need I/O and is subject to a timeout. */
  start(): Promise<unknown> {
    return this.route.start();
  }

  /** Runs the route to its end. */
  async drained(): Promise<RouteResult> {
    await this.start();
    return this.settled(this.route.done);
  }

  /** Stops the route with a short grace period. */
  async stopped(): Promise<RouteResult> {
    void this.route.stop({ graceMs: 1_000 });
    return this.settled(this.route.done);
  }

  /** Ends the route in any state, so that a failed scenario does not slow down later ones. */
  async ended(): Promise<void> {
    void this.route.stop({ graceMs: 0 });
    await this.settled(this.route.done);
  }

  settled<T>(promise: PromiseLike<T>): Promise<T> {
    return this.clock.runUntil(promise, undefined, this.subject.tested.waitTimeoutMs);
  }
}
