import { vi } from "vitest";
import { type Bridge, createBridge } from "../../src/bridge/bridge.ts";
import type { EndpointHints, InputCapabilities, OutputCapabilities } from "../../src/contract/capabilities.ts";
import type { OpenContext, PluginServices } from "../../src/contract/context.ts";
import type { EndpointDefinition, MiddlewareDefinition } from "../../src/contract/definition.ts";
import type { Consumer, Publisher } from "../../src/contract/endpoint.ts";
import type { HandlerConfig } from "../../src/contract/handler.ts";
import { createRegistry } from "../../src/plugin/registry.ts";
import { LetterFile } from "../../src/route/failure/letter-file.ts";
import type { Route, RouteRunOptions } from "../../src/route/route.ts";
import { FakeClock } from "./clock.ts";
import { FakeConsumer } from "./consumer.ts";
import { FakeLogger } from "./logger.ts";
import { plugin, sink, source } from "./plugin.ts";
import { FakePublisher } from "./publisher.ts";

export interface HarnessOptions<C extends Consumer, P extends Publisher> {
  readonly waitMs?: number;
  /** The endpoints, or a function that opens one per connection. */
  readonly consumer?: C | ((context: OpenContext) => C | Promise<C>);
  readonly publisher?: P | ((context: OpenContext) => P | Promise<P>);
  readonly input?: Partial<InputCapabilities>;
  readonly output?: Partial<OutputCapabilities>;
  readonly hints?: EndpointHints;
  readonly middlewares?: Readonly<Record<string, MiddlewareDefinition>>;
  readonly endpoints?: Readonly<Record<string, EndpointDefinition>>;
  readonly services?: Partial<PluginServices>;
  readonly handler?: HandlerConfig | undefined;
  /** Further fields of the route. */
  readonly route?: Readonly<Record<string, unknown>>;
  readonly run?: RouteRunOptions;
  /** Called with the payloads that the route appends to its letter file. It may reject. */
  readonly onSave?: (payloads: string[]) => Promise<void>;
}

export interface Harness<C, P> {
  readonly bridge: Bridge;
  readonly route: Route;
  readonly clock: FakeClock;
  readonly log: FakeLogger;
  readonly consumer: C;
  readonly publisher: P;
  /** The payloads in the route's letter file. */
  readonly saved: string[];
}

/** A route from a fake source (`source`) to a fake sink (`sink`), on a fake clock. */
export function harness<C extends Consumer = FakeConsumer, P extends Publisher = FakePublisher>(
  options: HarnessOptions<C, P> = {},
): Harness<C, P> {
  const consumer = options.consumer ?? (new FakeConsumer() as unknown as C);
  const publisher = options.publisher ?? (new FakePublisher() as unknown as P);
  const clock = new FakeClock();
  const log = new FakeLogger();
  const endpoints = {
    source: source((_, context) => (typeof consumer === "function" ? consumer(context) : consumer), options.input),
    sink: sink(
      (_, context) => (typeof publisher === "function" ? publisher(context) : publisher),
      options.output,
      options.hints,
    ),
    ...options.endpoints,
  };
  const { middlewares = {}, services = {} } = options;
  const registry = createRegistry([plugin({ endpoints, middlewares, services })]);
  const waits = options.waitMs !== undefined && { drainWaitsUntil: clock.monotonic() + options.waitMs };
  const bridge = createBridge({ registry, clock, log, baseDir: "/nowhere", ...waits });
  const config = { input: { source: {} }, handler: options.handler, output: { sink: {} }, ...options.route };
  const route = bridge.route("r", config, options.run);

  // The fake clock would not wait for a real disk.
  const saved: string[] = [];
  vi.spyOn(LetterFile.prototype, "append").mockImplementation(async (_, lines) => {
    const payloads = lines.split("\n").flatMap((line) => (line ? [JSON.parse(line).payload] : []));
    await options.onSave?.(payloads);
    saved.push(...payloads);
  });
  return { bridge, route, clock, log, saved, consumer: consumer as C, publisher: publisher as P };
}

/** Runs a route to completion, skipping all delays. */
export async function runToEnd({ route, clock }: { route: Route; clock: FakeClock }) {
  await clock.run(route.start());
  return await clock.run(route.done);
}
