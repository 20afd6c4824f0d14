import { FakeClock } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import {
  ACCEPTED,
  batchOf,
  batchSink,
  codeOf,
  Destination,
  errors,
  failed,
  Message,
  type Outcome,
  type Writer,
} from "../src/index.ts";
import { type Config, type FakeClient, fakeConnector, never } from "./support.ts";

const target = "the queue";
const batch = (...payloads: string[]) => batchOf(payloads.map((payload) => new Message(payload)));
const codes = (outcomes: readonly Outcome[] | undefined) =>
  outcomes?.map((outcome) => (outcome.type === "failed" ? codeOf(outcome.error) : outcome.type));

async function setup(writer: Partial<Writer<string>>, stopsAtFailure = false) {
  const writes: (readonly string[])[] = [];
  const sink = batchSink<Config, FakeClient, string>({
    capabilities: () => ({ confirms: true }),
    open: () => ({
      toRecord: (messages, index) => messages.at(index).text(),
      ...writer,
      async write(records, signal) {
        writes.push(records);
        return (await writer.write?.(records, signal)) ?? undefined;
      },
    }),
  });
  const classify = (error: unknown) => (error === "invalid" ? "REJECTED" : undefined);
  const fake = fakeConnector({ sink, classify }, { stopsAtFailure });
  return { ...fake, writes, publisher: await fake.openSink() };
}

describe("batchSink", () => {
  it("splits by count and bytes, and fails only an oversized message", async () => {
    const { publisher, writes } = await setup({ limits: { messages: 2, bytes: 4, messageBytes: 5 } });
    const outcomes = await publisher.send(batch("a", "b", "c", "too large", "ddddd", "e"), never);
    expect(writes).toEqual([["a", "b"], ["c"], ["ddddd"], ["e"]]);
    expect(codes(outcomes)).toEqual([
      "accepted",
      "accepted",
      "accepted",
      "MQB_MESSAGE_TOO_LARGE",
      "accepted",
      "accepted",
    ]);
  });

  it("groups by destination in order, and maps outcomes back by index", async () => {
    const write = async (records: readonly string[]) =>
      records.map((one) => (one === "a2" ? failed("invalid") : ACCEPTED));
    const { publisher, writes } = await setup({ groupBy: (record) => record[0]!, write });
    expect(codes(await publisher.send(batch("a1", "b1", "a2"), never))).toEqual([
      "accepted",
      "accepted",
      "MQB_REJECTED",
    ]);
    expect(writes).toEqual([["a1", "a2"], ["b1"]]);
  });

  it("isolates the invalid record of a rejected write", async () => {
    const write = async (records: readonly string[]) => {
      if (records.includes("bad")) throw errors.REJECTED({ target });
    };
    const { publisher } = await setup({ write });
    const outcomes = await publisher.send(batch("a", "b", "bad", "c"), never);
    expect(codes(outcomes)).toEqual(["accepted", "accepted", "MQB_REJECTED", "accepted"]);
  });

  it("treats an unknown error as an environment fault and writes nothing after it", async () => {
    const write = async (records: readonly string[]) => {
      if (records[0] === "b") throw new Error("surprise");
    };
    const { publisher, writes } = await setup({ limits: { messages: 1 }, write });
    expect(codes(await publisher.send(batch("a", "b", "c"), never))).toEqual([
      "accepted",
      "MQB_UNAVAILABLE",
      "MQB_UNAVAILABLE",
    ]);
    expect(writes).toEqual([["a"], ["b"]]);
  });

  it("settles a stuck write on abort and when the client fails", async () => {
    const { publisher, clients } = await setup({ write: () => new Promise<void>(() => {}) });
    const abort = new AbortController();
    const [aborted, lost] = [publisher.send(batch("a"), abort.signal), publisher.send(batch("b"), never)];
    abort.abort();
    expect(codes(await aborted)).toEqual(["MQB_ABORTED"]);
    clients[0]!.fail(new Error("reset"));
    expect(codes(await lost)).toEqual(["MQB_CONNECTION_LOST"]);
    expect(publisher.status!().healthy).toBe(false);
  });

  it("does not accept records for which the writer returned no outcome", async () => {
    const { publisher } = await setup({ write: async () => [ACCEPTED] });
    expect(codes(await publisher.send(batch("a", "b"), never))).toEqual(["MQB_UNAVAILABLE", "MQB_UNAVAILABLE"]);
  });
});

describe("Destination", () => {
  const create = (text: string) =>
    new Destination(text, { clock: new FakeClock(), target }, (name) => (name.includes("#") ? "wildcard" : undefined));

  it("resolves and validates the name of each message", () => {
    const messages = batch('{"r":"eu"}', '{"r":"#"}', "{}");
    const destination = create("orders/${payload:r}");
    expect(destination.resolve(messages, 0)).toBe("orders/eu");
    expect(() => destination.resolve(messages, 1)).toThrow(/wildcard/);
    expect(() => destination.resolve(messages, 2)).toThrow(expect.objectContaining({ kind: "permanent" }));
  });

  it("rejects an invalid constant as a configuration error", () => {
    expect(() => create("#")).toThrow(expect.objectContaining({ kind: "config" }));
  });
});

describe("batchSink with stopsAtFailure", () => {
  const [OK, INVALID, SKIPPED] = ["accepted", "MQB_REJECTED", "MQB_NOT_ATTEMPTED"];
  const rejectX = async (records: readonly string[]) => {
    if (records.some((record) => record.endsWith("x"))) throw errors.REJECTED({ target });
  };

  it("writes nothing after a message that cannot be converted", async () => {
    const { publisher, writes } = await setup({ limits: { messageBytes: 1 } }, true);
    expect(codes(await publisher.send(batch("a", "too large", "b"), never))).toEqual([
      OK,
      "MQB_MESSAGE_TOO_LARGE",
      SKIPPED,
    ]);
    expect(writes).toEqual([["a"]]);
  });

  it("ends the bisection and the later chunks at the first invalid record", async () => {
    const { publisher, writes } = await setup({ limits: { messages: 4 }, write: rejectX }, true);
    const outcomes = await publisher.send(batch("a", "x", "b", "x", "c"), never);
    expect(codes(outcomes)).toEqual([OK, INVALID, SKIPPED, SKIPPED, SKIPPED]);
    expect(writes).toEqual([["a", "x", "b", "x"], ["a", "x"], ["a"], ["x"]]);
    expect(publisher.status!().healthy).toBe(true);
  });

  it("writes only the earlier records of another group", async () => {
    const { publisher, writes } = await setup({ groupBy: (record) => record[0]!, write: rejectX }, true);
    expect(codes(await publisher.send(batch("a1", "b1", "ax", "b2"), never))).toEqual([OK, OK, INVALID, SKIPPED]);
    expect(writes.at(-1)).toEqual(["b1"]);
  });

  it("does not treat the records that a writer skips as an outage", async () => {
    const write = async () => [failed("invalid"), failed(errors.NOT_ATTEMPTED({ target }))];
    const { publisher } = await setup({ write }, true);
    expect(codes(await publisher.send(batch("x", "a"), never))).toEqual([INVALID, SKIPPED]);
    expect(publisher.status!().healthy).toBe(true);
  });
});
