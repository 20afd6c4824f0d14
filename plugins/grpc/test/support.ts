import { randomInt } from "node:crypto";
import { fileURLToPath } from "node:url";
import * as grpc from "@grpc/grpc-js";
import {
  asBuffer,
  batchOf,
  type Consumer,
  type Disposition,
  describeError,
  type Message,
  type MqbError,
  type OpenContext,
  type Outcome,
  type Publisher,
  systemClock,
} from "@mqb/core";
import { fakeContext } from "@mqb/testkit";
import { onTestFinished } from "vitest";
import { schema } from "../src/config.ts";
import plugin, { type GrpcConfig } from "../src/index.ts";

export const NEVER = new AbortController().signal;
export const PROTO = fileURLToPath(new URL("fixtures/events.proto", import.meta.url));
export const endpoint = plugin.endpoints!["grpc"]!;

export function contextOf(side: "input" | "output", overrides: Partial<OpenContext> = {}): OpenContext {
  return fakeContext({ side, path: side, clock: systemClock, ...overrides });
}

/** A random loopback host, with a port below the range of outgoing connections. */
export function unusedAddress(): { host: string; port: number } {
  return { host: `127.${randomInt(1, 255)}.${randomInt(256)}.${randomInt(1, 255)}`, port: randomInt(20_000, 25_000) };
}

export async function openInput(config: GrpcConfig, overrides?: Partial<OpenContext>): Promise<Consumer> {
  const consumer = await endpoint.input!.open(schema.parse(config), contextOf("input", overrides));
  onTestFinished(() => consumer.close());
  return consumer;
}

export async function openOutput(config: GrpcConfig, overrides?: Partial<OpenContext>): Promise<Publisher> {
  const publisher = await endpoint.output!.open(schema.parse(config), contextOf("output", overrides));
  onTestFinished(() => publisher.close());
  return publisher;
}

/** Opens a server-mode input on a free port. */
export async function listen(config: Partial<GrpcConfig> = {}, overrides?: Partial<OpenContext>) {
  const consumer = await openInput({ url: "127.0.0.1:0", server_mode: true, ...config }, overrides);
  return { consumer, url: consumer.status!().details!["bound_addr"] as string };
}

/** Commits everything that the consumer receives until the test ends, and collects the messages. */
export function consume(consumer: Consumer, settle?: (message: Message) => Disposition): Message[] {
  const received: Message[] = [];
  const stop = new AbortController();
  const running = (async () => {
    while (!stop.signal.aborted) {
      const { batch, commit } = await consumer.receive(100, stop.signal);
      const messages = Array.from({ length: batch.length }, (_, i) => batch.at(i));
      received.push(...messages);
      await commit(settle && messages.map(settle));
    }
  })().catch(() => {});
  onTestFinished(() => {
    stop.abort();
    return running;
  });
  return received;
}

export async function take(consumer: Consumer, count: number): Promise<Message[]> {
  const received: Message[] = [];
  while (received.length < count) {
    const { batch, commit } = await consumer.receive(count - received.length, NEVER);
    for (let i = 0; i < batch.length; i++) received.push(batch.at(i));
    await commit();
  }
  return received;
}

/** Returns each outcome as `accepted`, the text of the reply, or the kind, description and hint of the error. */
export async function send(publisher: Publisher, messages: readonly Message[]): Promise<string[]> {
  const outcomes = await publisher.send(batchOf(messages), NEVER);
  return messages.map((_, i) => describeOutcome(outcomes?.[i] ?? { type: "accepted" }));
}

function describeOutcome(outcome: Outcome): string {
  if (outcome.type !== "failed") return outcome.type === "replied" ? outcome.message.text() : outcome.type;
  const error = outcome.error as MqbError;
  return `${error.kind}: ${describeError(error)} (${error.hint})`;
}

interface Handler {
  unary?: grpc.handleUnaryCall<Buffer, Uint8Array>;
  serverStream?: grpc.handleServerStreamingCall<Buffer, Uint8Array>;
  clientStream?: grpc.handleClientStreamingCall<Buffer, Uint8Array>;
  bidi?: grpc.handleBidiStreamingCall<Buffer, Uint8Array>;
}

/** Starts a plain grpc-js server whose handlers exchange encoded messages. */
export async function rawServer(
  handlers: Record<string, Handler>,
  credentials = grpc.ServerCredentials.createInsecure(),
) {
  const server = new grpc.Server({ "grpc.enable_channelz": 0 });
  for (const [path, byType] of Object.entries(handlers)) {
    const [type, handler] = Object.entries(byType)[0]!;
    server.register<Buffer, Uint8Array>(path, handler, asBuffer, (bytes) => bytes, type);
  }
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync("127.0.0.1:0", credentials, (error, bound) => (error ? reject(error) : resolve(bound))),
  );
  return { port, url: `127.0.0.1:${port}`, stop: () => server.forceShutdown() };
}

/** Like `rawServer`, until the end of the test. Returns the address. */
export async function serve(...args: Parameters<typeof rawServer>): Promise<string> {
  const { url, stop } = await rawServer(...args);
  onTestFinished(stop);
  return url;
}
