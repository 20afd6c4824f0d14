import { emptyAtEnd, FakeClock, fakeContext, isPending } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { JetStreamApi } from "../src/client/jetstream-api.ts";
import { PullConsumer } from "../src/consumer/pull-consumer.ts";
import type { Replier } from "../src/consumer/replying.ts";
import { RetainedMessages } from "../src/consumer/retained.ts";
import { FakeConnection } from "./consumer-fakes.ts";
import { frameOf } from "./frame-of.ts";

const never = new AbortController().signal;
const POLL_MS = 50;

/** A consumer that drains a stream; `looks` counts how often the server was asked what is left. */
function draining(pending: number) {
  const clock = new FakeClock();
  const connection = new FakeConnection();
  const server = { looks: 0, pending };
  const info = () => ({ name: "c", config: { ack_wait: 30e9 }, num_pending: server.pending, num_ack_pending: 0 });
  const settings = {
    stream: "s",
    subject: "s.a",
    info: info() as never,
    inbox: "_INBOX.i",
    reading: { streamed: true, stamps: false },
    prefetch: 100,
    replier: { failed: 0, denied: () => {} } as unknown as Replier,
    leftOver: new Map<string, number>(),
    retained: new RetainedMessages("s", fakeContext() as never),
  };
  const consumer = async () => {
    server.looks += 1;
    return info();
  };
  const context = fakeContext({ clock, draining: true });
  const api = { consumer } as unknown as JetStreamApi;
  const reader = new PullConsumer(connection.shared, api, settings, context as never);
  const give = (place: number, left: number): void =>
    connection.hear(frameOf({ payload: `${place}`, reply: `$JS.ACK.s.c.1.${place}.${place}.1.${left}` }));
  return { clock, server, reader, give };
}

describe("a drain of a stream", () => {
  it("does not ask what is left while the last message says that more is to come", async () => {
    const { server, reader, give } = draining(3);
    for (const left of [2, 1, 0]) {
      const receiving = reader.receive(10, never).catch(emptyAtEnd);
      give(3 - left, left);
      const { batch } = await receiving;
      expect(batch.length).toBe(1);
    }
    expect(server.looks).toBe(0);
    server.pending = 0;
    expect((await reader.receive(10, never).catch(emptyAtEnd)).batch.length).toBe(0);
    expect(server.looks).toBe(1);
    await reader.close();
  });

  it("asks when what was to come does not: somebody else has it", async () => {
    const { clock, server, reader } = draining(3);
    const receiving = reader.receive(10, never).catch(emptyAtEnd);
    expect(await isPending(receiving)).toBe(true);
    expect(server.looks).toBe(0);
    server.pending = 0;
    await clock.advance(POLL_MS);
    expect((await receiving).batch.length).toBe(0);
    expect(server.looks).toBe(1);
    await reader.close();
  });

  it("asks at once where nothing was there to begin with", async () => {
    const { server, reader } = draining(0);
    expect((await reader.receive(10, never).catch(emptyAtEnd)).batch.length).toBe(0);
    expect(server.looks).toBe(1);
    await reader.close();
  });
});

describe("of a backlog", () => {
  it("the rest of a batch is waited for", async () => {
    const { reader, give } = draining(50);
    const receiving = reader.receive(3, never).catch(emptyAtEnd);
    for (const place of [1, 2, 3]) {
      expect(await isPending(receiving)).toBe(true);
      give(place, 50 - place);
    }
    expect((await receiving).batch.length).toBe(3);
    await reader.close();
  });

  it("what is there is given when the rest does not come in 20 ms", async () => {
    const { clock, reader, give } = draining(50);
    give(1, 49);
    const receiving = reader.receive(3, never).catch(emptyAtEnd);
    expect(await isPending(receiving)).toBe(true);
    await clock.advance(20);
    expect((await receiving).batch.length).toBe(1);
    await reader.close();
  });
});
