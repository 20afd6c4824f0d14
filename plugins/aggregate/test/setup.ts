import { batchOf, Message, type MessageBatch, type MiddlewareDefinition, type Publisher } from "@mqb/core/plugin";
import expression from "@mqb/expression";
import {
  CollectingPublisher,
  type FakeClock,
  type FakeContext,
  type FakeContextOverrides,
  FakeStateStore,
  fakeContext,
  type RecordingLogger,
} from "@mqb/testkit";
import type { AggregateConfig } from "../src/index.ts";
import plugin from "../src/index.ts";

export const never = new AbortController().signal;
export const definition = plugin.middlewares!["aggregate"] as MiddlewareDefinition<AggregateConfig>;

/** An in-memory aggregate keyed by `k` that writes to `a`. */
export const byK: AggregateConfig = { consistency: "single_writer", key: "${payload:k}", into: "a" };

export function contextWith(overrides: FakeContextOverrides<FakeClock, RecordingLogger> = {}): FakeContext {
  return fakeContext({ plugins: [expression], ...overrides });
}

/** An aggregate on an output, and the sink that it writes to. */
export async function openOutput(
  config: AggregateConfig,
  context: FakeContext = contextWith(),
): Promise<{ publisher: Publisher; sink: CollectingPublisher; context: FakeContext }> {
  const sink = new CollectingPublisher();
  return { publisher: await definition.output!(sink, config, context), sink, context };
}

/** Does what the runtime does after it has closed a route's endpoints for the last time. */
export async function endRoute({ session }: FakeContext): Promise<void> {
  for (const value of session.clear()) await value[Symbol.asyncDispose]();
}

export function batchFrom(payloads: readonly string[], metadata?: Readonly<Record<string, string>>): MessageBatch {
  return batchOf(payloads.map((payload) => new Message(payload, metadata && new Map(Object.entries(metadata)))));
}

/** One result per input: the output payload or the error message. */
export async function aggregateAll(
  config: AggregateConfig,
  payloads: readonly string[],
  context: FakeContext = contextWith(),
): Promise<string[]> {
  const { publisher, sink } = await openOutput(config, context);
  const outcomes = await publisher.send(batchFrom(payloads), never);
  await publisher.close();
  const sent = sink.messages.map((message) => message.text());
  return payloads.map((_, index) => {
    const outcome = outcomes?.[index];
    return outcome?.type === "failed" ? String((outcome.error as Error).message) : sent.shift()!;
  });
}

/** The value of `a` in each output payload. */
export async function results(
  config: AggregateConfig,
  payloads: readonly string[],
  context?: FakeContext,
): Promise<string[]> {
  const all = await aggregateAll(config, payloads, context);
  return all.map((text) => /"a":(.*)\}$/s.exec(text)?.[1] ?? text);
}

/** The `memory:` store of a context, for injecting errors and counting calls. */
export function storeOf(context: FakeContext): FakeStateStore {
  return context.scope.local("testkit store memory:", () => new FakeStateStore(context.clock));
}
