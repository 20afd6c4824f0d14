import { ACCEPTED, batchOf, Message, type MessageBatch, type Outcome, type Publisher, replied } from "@mqb/core/plugin";
import { CollectingPublisher, type FakeContext, fakeContext, fakePlugin, slabOf } from "@mqb/testkit";
import { lookupSchema } from "../src/config.ts";
import type { LookupConfig } from "../src/index.ts";
import plugin from "../src/index.ts";

export const never = new AbortController().signal;

/** The response to a request: a payload, a message or an outcome. Undefined acknowledges without a response. */
export type Reply = string | Message | Outcome | undefined;

/** A fake lookup endpoint that responds immediately unless it is held. */
export class FakeEndpoint implements Publisher {
  /** Every batch of requests, in order. */
  readonly sends: MessageBatch[] = [];
  inFlight = 0;
  maxInFlight = 0;
  closes = 0;
  flushes = 0;
  respond: (request: Message) => Reply;
  private gate: Promise<void> | undefined;
  private open: (() => void) | undefined;
  private readonly waiters: { readonly count: number; readonly resolve: () => void }[] = [];

  constructor(respond: (request: Message) => Reply) {
    this.respond = respond;
  }

  get requests(): Message[] {
    return this.sends.flatMap((batch) => [...batch]);
  }

  get texts(): string[] {
    return this.requests.map((request) => request.text());
  }

  /** Delays responses until `release`. */
  hold(): void {
    this.gate = new Promise((resolve) => {
      this.open = resolve;
    });
  }

  release(): void {
    this.open?.();
    this.gate = undefined;
  }

  /** Resolves after the given number of sends. */
  sent(count: number): Promise<void> {
    if (this.sends.length >= count) return Promise.resolve();
    return new Promise((resolve) => this.waiters.push({ count, resolve }));
  }

  async send(batch: MessageBatch): Promise<readonly Outcome[] | undefined> {
    this.sends.push(batch);
    this.maxInFlight = Math.max(this.maxInFlight, ++this.inFlight);
    for (const { count, resolve } of this.waiters) if (this.sends.length >= count) resolve();
    await this.gate;
    this.inFlight--;
    return Array.from(batch, (request) => outcomeOf(this.respond(request)));
  }

  async flush(): Promise<void> {
    this.flushes++;
  }

  async close(): Promise<void> {
    this.closes++;
  }
}

function outcomeOf(reply: Reply): Outcome {
  if (reply === undefined) return ACCEPTED;
  if (typeof reply === "string") return replied(new Message(reply));
  return reply instanceof Message ? replied(reply) : reply;
}

export interface Opened {
  readonly publisher: Publisher;
  readonly sink: CollectingPublisher;
  readonly context: FakeContext;
}

/** Endpoints by their configuration key: `{ remote: {} }`. */
export type Endpoints = Readonly<Record<string, Publisher>>;

export function contextWith(endpoints: Endpoints): FakeContext {
  const fakes = Object.entries(endpoints).map(([name, publisher]) => [name, { publisher }] as const);
  return fakeContext({ path: "output.middlewares[0].lookup", plugins: [fakePlugin(Object.fromEntries(fakes))] });
}

export async function openOutput(
  config: TestConfig,
  endpoints: Endpoints,
  context = contextWith(endpoints),
): Promise<Opened> {
  const sink = new CollectingPublisher();
  const publisher = await plugin.middlewares!["lookup"]!.output!(sink, lookupSchema.parse(config), context);
  return { publisher, sink, context };
}

/** Endpoints of a test have no types. */
export type TestConfig = Omit<LookupConfig, "from" | "entries"> & {
  readonly from?: unknown;
  readonly entries?: readonly unknown[];
};

export const CONFIG = { from: { remote: {} }, into: "user" };

export function batch(...payloads: readonly (string | Message)[]): MessageBatch {
  return batchOf(payloads.map((one) => (typeof one === "string" ? new Message(one) : one)));
}

export function lines(...payloads: readonly string[]): MessageBatch {
  return slabOf(payloads.map((one) => new Message(one)));
}

/** Sends one batch of payloads and returns what reached the sink. */
export async function enriched(config: TestConfig, remote: Publisher, ...payloads: string[]): Promise<string[]> {
  const { publisher, sink } = await openOutput(config, { remote });
  await publisher.send(lines(...payloads), never);
  return sink.messages.map((message) => message.text());
}
