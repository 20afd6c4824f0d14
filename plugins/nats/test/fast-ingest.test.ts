import { batchOf, failed, Message, MqbError, type Outcome } from "@mqb/core/plugin";
import { FakeClock, isPending } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { Connection } from "../src/client/connection.ts";
import { Exchange } from "../src/publisher/exchange.ts";
import { judgeAck } from "../src/publisher/publish-ack.ts";
import { FakeConnection } from "./consumer-fakes.ts";
import { frameOf } from "./frame-of.ts";

const LATE = new MqbError("MQB_TEST_LATE", "retryable", "late");
const LOST = new MqbError("MQB_TEST_LOST", "connection", "lost");
const UNKNOWN = { error: { code: 400, err_code: 10_208, description: "batch publish ID unknown" } };
const FULL = { error: { code: 503, err_code: 10_077, description: "maximum messages exceeded" } };
const NO_RESPONDERS = "NATS/1.0 503\r\n\r\n";

/** A stream with fast ingest, whose answers the test writes. */
class Stream {
  readonly clock = new FakeClock();
  readonly exchange: Exchange;
  private readonly connection = new FakeConnection();

  constructor(maxPayload = 4096) {
    const connection = Object.assign(this.connection, { maxPayload, unsent: 0 }) as unknown as Connection;
    this.exchange = new Exchange({
      connection,
      clock: this.clock,
      subject: "s",
      deduplicate: false,
      withheld: () => {},
      inbox: "_INBOX.i",
      fast: true,
      timeoutMs: 5000,
      renews: true,
      judge: (answer) => judgeAck(answer, "test:4222", "s"),
      timedOut: () => LATE,
    });
  }

  /** The reply subjects of what was sent, in order. */
  get replies(): string[] {
    const commands = this.connection.written.join("").matchAll(/^H?PUB s (\S+) /gm);
    return Array.from(commands, ([, reply]) => reply!);
  }

  /** The batch, number and operation of each. */
  get places(): { id: string; number: number; operation: number }[] {
    const answeredAtOnce = this.replies.filter((reply) => reply.includes("$FI"));
    return answeredAtOnce.map((reply) => {
      const [id, flow, gap, number, operation, mark] = reply.split(".").slice(2);
      expect([flow, gap, mark]).toEqual(["500", "fail", "$FI"]);
      return { id: id!, number: Number(number), operation: Number(operation) };
    });
  }

  say(reply: string | undefined, body: object): void {
    this.connection.hear(frameOf({ subject: reply!, payload: JSON.stringify(body) }));
  }

  nobody(reply: string): void {
    this.connection.hear(frameOf({ subject: reply, block: NO_RESPONDERS }));
  }

  /** The stream has stored what came before, and the batch has ended. */
  confirm(reply: string | undefined, count: number): void {
    this.say(reply, { stream: "s", seq: 1000 + count, batch: reply!.split(".")[2], count });
  }

  lose(): void {
    this.connection.lose(LOST);
  }
}

const batch = (count: number, text = "") =>
  batchOf(Array.from({ length: count }, (_, n) => new Message(`${text}${n}`)));
const { signal } = new AbortController();
const refused = (outcomes: readonly Outcome[] | undefined) =>
  outcomes?.flatMap((outcome, n) => (outcome.type === "failed" ? [[n, (outcome.error as MqbError).code]] : []));

describe("a batch that a stream confirms at once", () => {
  it("is accepted by one answer to its last message", async () => {
    const stream = new Stream();
    const sending = stream.exchange.send(batch(20), signal);
    const { places, replies } = stream;
    expect(new Set(places.map(({ id }) => id)).size).toBe(1);
    expect(places.map(({ number }) => number)).toEqual(Array.from({ length: 20 }, (_, n) => n + 1));
    expect(places.map(({ operation }) => operation)).toEqual([0, ...Array(18).fill(1), 2]);
    stream.say(replies[0], { type: "ack", seq: 0, msgs: 500 });
    expect(stream.exchange.inFlight).toBe(20);
    stream.confirm(replies[19], 20);
    expect(await sending).toBeUndefined();
    expect(stream.exchange.inFlight).toBe(0);
  });

  it("goes out one by one when it is small", () => {
    const stream = new Stream();
    void stream.exchange.send(batch(2), signal);
    expect(stream.replies).toEqual(["_INBOX.i.1.0", "_INBOX.i.1.1"]);
  });

  it("is accepted as far as the stream has said when the connection is lost", async () => {
    const stream = new Stream();
    const sending = stream.exchange.send(batch(20), signal);
    stream.say(stream.replies[11], { type: "ack", seq: 12, msgs: 12 });
    stream.lose();
    const outcomes = await sending;
    expect(outcomes!.slice(0, 12).every(({ type }) => type === "accepted")).toBe(true);
    expect(outcomes!.slice(12)).toEqual(Array(8).fill(failed(LOST)));
  });

  it("is sent on one by one behind a message that is refused, whose later answers find nobody", async () => {
    const stream = new Stream();
    const sending = stream.exchange.send(batch(20), signal);
    const { replies } = stream;
    stream.say(replies[0], { type: "ack", seq: 0, msgs: 500 });
    stream.say(replies[5], { type: "err", seq: 6, ...FULL });
    stream.confirm(replies[5], 5);
    for (const reply of replies.slice(6)) stream.say(reply, UNKNOWN);
    const again = stream.replies.slice(20);
    expect(again).toEqual(Array.from({ length: 14 }, (_, n) => `_INBOX.i.1.${n + 6}`));
    for (const reply of again) stream.say(reply, { stream: "s", seq: 7 });
    expect(refused(await sending)).toEqual([[5, "MQB_NATS_NOT_STORED"]]);
    expect(stream.exchange.inFlight).toBe(0);
  });

  it("asks for what is stored when the last message is refused", async () => {
    const stream = new Stream();
    const sending = stream.exchange.send(batch(20), signal);
    stream.say(stream.replies[0], { type: "ack", seq: 0, msgs: 500 });
    stream.say(stream.replies[19], FULL);
    expect(stream.places.at(-1)).toMatchObject({ number: 20, operation: 3 });
    expect(stream.replies).toHaveLength(21);
    stream.confirm(stream.replies[20], 19);
    expect(refused(await sending)).toEqual([[19, "MQB_NATS_NOT_STORED"]]);
  });

  it("asks for what is stored when the last message is too large for the server, which is not sent", async () => {
    const stream = new Stream();
    const messages = [...batch(18), new Message("x".repeat(5000))];
    const sending = stream.exchange.send(batchOf(messages), signal);
    expect(stream.places.at(-1)).toMatchObject({ number: 19, operation: 3 });
    stream.confirm(stream.replies[18], 18);
    expect(refused(await sending)).toEqual([[18, "MQB_NATS_TOO_LARGE"]]);
  });

  it("fails alone where all are too large, and nothing is sent", async () => {
    const stream = new Stream();
    const sending = stream.exchange.send(batch(20, "x".repeat(5000)), signal);
    expect(refused(await sending)).toHaveLength(20);
    expect(stream.replies).toEqual([]);
  });

  it("is sent again one by one when the stream has forgotten it, but for what it had confirmed", async () => {
    const stream = new Stream();
    const sending = stream.exchange.send(batch(20), signal);
    stream.say(stream.replies[15], { type: "ack", seq: 16, msgs: 16 });
    stream.say(stream.replies[18], UNKNOWN);
    expect(stream.replies).toHaveLength(20);
    stream.say(stream.replies[19], UNKNOWN);
    expect(stream.replies.slice(20)).toEqual([16, 17, 18, 19].map((n) => `_INBOX.i.1.${n}`));
    for (const reply of stream.replies.slice(20)) stream.say(reply, { stream: "s", seq: 7 });
    expect(await sending).toBeUndefined();
  });

  it("goes out one by one permanently when the stream does not confirm so any more", async () => {
    const stream = new Stream();
    const sending = stream.exchange.send(batch(16), signal);
    for (const reply of stream.replies)
      stream.say(reply, { error: { code: 400, err_code: 10_205, description: "batch publish is disabled" } });
    for (const reply of stream.replies.slice(16)) stream.say(reply, { stream: "s", seq: 7 });
    expect(await sending).toBeUndefined();
    void stream.exchange.send(batch(16), signal);
    expect(stream.replies.slice(32)).toEqual(Array.from({ length: 16 }, (_, n) => `_INBOX.i.2.${n}`));
  });

  it("takes the answers of a stream that knows nothing of it for what they are", async () => {
    const stream = new Stream();
    const sending = stream.exchange.send(batch(16), signal);
    for (const [n, reply] of stream.replies.entries())
      stream.say(reply, n === 3 ? { stream: "s", seq: 0, ...FULL } : { stream: "s", seq: n });
    expect(refused(await sending)).toEqual([[3, "MQB_NATS_NOT_STORED"]]);
    expect(stream.replies).toHaveLength(16);
  });

  it("fails as a lost stream when nobody takes it any more", async () => {
    const stream = new Stream();
    const sending = stream.exchange.send(batch(16), signal);
    for (const reply of stream.replies) stream.nobody(reply);
    expect(refused(await sending)).toEqual(Array.from({ length: 16 }, (_, n) => [n, "MQB_NATS_NO_STREAM_NOW"]));
  });

  it("waits on when somebody else answers, or the answer is odd", async () => {
    const stream = new Stream();
    const sending = stream.exchange.send(batch(16), signal);
    const { replies } = stream;
    const last = replies[15]!;
    for (const odd of [{ type: "ack", seq: 17 }, { type: "ack", seq: -1 }, { type: "ack", seq: 1.5 }, { type: "ack" }])
      stream.say(last, odd);
    for (const odd of [
      { hello: 1 },
      { stream: "s", seq: 1, batch: "other", count: 16 },
      { type: "gap" },
      { type: "err" },
    ])
      stream.say(replies[2], odd);
    stream.say(last.replace(/\d+\.2\.\$FI$/, "0.2.$FI"), { stream: "s", seq: 1 });
    stream.say(last.replace("_INBOX.i.", "_INBOX.i.other"), { type: "ack", seq: 16 });
    expect(stream.exchange.inFlight).toBe(15);
    expect(await isPending(sending)).toBe(true);
    stream.confirm(last, 16);
    expect(await sending).toBeUndefined();
  });

  it("that was given up confirms nothing of the next one", async () => {
    const stream = new Stream();
    const stop = new AbortController();
    const first = stream.exchange.send(batch(16), stop.signal);
    stop.abort();
    expect(refused(await first)).toHaveLength(16);
    const second = stream.exchange.send(batch(16), signal);
    stream.confirm(stream.replies[15], 16);
    expect(await isPending(second)).toBe(true);
    stream.confirm(stream.replies[31], 16);
    expect(await second).toBeUndefined();
  });

  it("fails when nothing is said for the time that is granted, and each word grants it again", async () => {
    const stream = new Stream();
    const sending = stream.exchange.send(batch(20), signal);
    await stream.clock.advance(4000);
    stream.say(stream.replies[15], { type: "ack", seq: 16, msgs: 16 });
    await stream.clock.advance(4000);
    expect(await isPending(sending)).toBe(true);
    await stream.clock.advance(7000);
    expect(await sending).toEqual([...Array(16).fill({ type: "accepted" }), ...Array(4).fill(failed(LATE))]);
  });

  it("sends nothing beyond the window before it is known what has to be sent again", () => {
    const stream = new Stream();
    void stream.exchange.send(batch(5000), signal);
    stream.say(stream.replies[3999], { type: "ack", seq: 4000, msgs: 500 });
    expect(stream.replies).toHaveLength(4096);
    stream.say(stream.replies[4095], UNKNOWN);
    expect(stream.replies.slice(4096)).toEqual(Array.from({ length: 1000 }, (_, n) => `_INBOX.i.1.${4000 + n}`));
  });

  it("is confirmed every half mebibyte, and where the window ends", () => {
    const large = new Stream(1024 * 1024);
    void large.exchange.send(batch(20, "x".repeat(200_000)), signal);
    expect(large.replies.map((reply) => reply.split(".")[3])).toEqual(Array(20).fill("3"));
    const many = new Stream();
    void many.exchange.send(batch(5000), signal);
    expect(many.replies).toHaveLength(4096);
    expect(many.places.at(-1)).toMatchObject({ operation: 2 });
  });
});
