import { Message } from "@mqb/core/plugin";
import { AckPolicy, connect, headers, type NatsConnection, nanos } from "nats";
import { durableName } from "../src/subjects.ts";
import { addressOf } from "./servers.ts";

/** Runs `work` with a plain client. */
export async function withClient<T>(url: string, work: (client: NatsConnection) => Promise<T>): Promise<T> {
  const { host, port } = addressOf(url);
  const client = await connect({ servers: `${host}:${port}`, name: "test" });
  try {
    return await work(client);
  } finally {
    await client.close();
  }
}

/** Creates a stream and the endpoint's durable consumer with a custom `ack_wait`. */
export async function createConsumer(url: string, stream: string, subject: string, ackWaitMs: number): Promise<void> {
  await withClient(url, async (client) =>
    (await client.jetstreamManager()).streams.add({ name: stream, subjects: [`${stream}.>`] }),
  );
  await addConsumer(url, stream, subject, ackWaitMs, durableName(stream, subject));
}

export async function addConsumer(
  url: string,
  stream: string,
  subject: string,
  ackWaitMs: number,
  name: string,
): Promise<void> {
  await withClient(url, async (client) => {
    const manager = await client.jetstreamManager();
    await manager.consumers.add(stream, {
      durable_name: name,
      ack_policy: AckPolicy.Explicit,
      ack_wait: nanos(ackWaitMs),
      filter_subject: subject,
      max_ack_pending: 10_000,
    });
  });
}

/** Replaces the subjects of a stream. Resolves with a function that restores them. */
export async function changeSubjects(url: string, stream: string): Promise<() => Promise<void>> {
  const update = (pattern: string) =>
    withClient(url, async (client) => {
      await (await client.jetstreamManager()).streams.update(stream, { subjects: [pattern] });
    });
  await update(`${stream}_other.>`);
  return () => update(`${stream}.>`);
}

export async function removeConsumer(url: string, stream: string, subject: string): Promise<void> {
  await withClient(url, async (client) => {
    await (await client.jetstreamManager()).consumers.delete(stream, durableName(stream, subject));
  });
}

export async function removeStream(url: string, stream: string): Promise<void> {
  await withClient(url, async (client) => {
    await (await client.jetstreamManager()).streams.delete(stream).catch(() => {});
  });
}

/** Sends a request and waits for the reply, at the core NATS reply subject (`native`) or the `reply_to` header. */
export function request(url: string, subject: string, message: Message, mode: "native" | "header"): Promise<Message> {
  return withClient(url, async (client) => {
    const inbox = `_INBOX.test.${Math.random().toString(36).slice(2)}`;
    const replies = client.subscribe(inbox, { max: 1, timeout: 60_000 });
    const lines = headers();
    for (const [name, value] of message.metadata) lines.set(name, value);
    if (mode === "header") lines.set("reply_to", inbox);
    client.publish(subject, message.payload, { headers: lines, ...(mode === "native" ? { reply: inbox } : {}) });
    for await (const reply of replies) return new Message(reply.data);
    throw new Error("the subscription has ended without a reply");
  });
}

/** Stores messages with their metadata as headers, except the `Nats-*` commands that the server would refuse. */
export function publishAll(url: string, subject: string, messages: readonly Message[]): Promise<void> {
  return withClient(url, async (client) => {
    for (const { payload, metadata } of messages) {
      const lines = headers();
      for (const [name, value] of metadata) if (!/^Nats-(Expected|Rollup|TTL)/.test(name)) lines.set(name, value);
      await client.jetstream().publish(subject, payload, { headers: lines });
    }
  });
}
