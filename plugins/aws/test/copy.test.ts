import type { Clock } from "@mqb/sdk";
import type { CopyRequest } from "@mqb/sdk/commands";
import { describe, expect, it } from "vitest";
import { Backlog } from "../src/backlog.ts";
import { copy } from "../src/copy.ts";
import { unwrapSns } from "../src/sns-envelope.ts";
import { configOfUri } from "../src/uri.ts";

const QUEUE = { queue_url: "https://sqs.eu-west-1.amazonaws.com/123456789012/orders" };
const TOPIC = { topic_arn: "arn:aws:sns:eu-west-1:123456789012:events" };

it.each([
  ["aws://sqs.eu-west-1.amazonaws.com/123456789012/orders", QUEUE],
  ["sqs://sqs.eu-west-1.amazonaws.com/123456789012/orders", QUEUE],
  ["arn:aws:sqs:eu-west-1:123456789012:orders", QUEUE],
  ["sqs://localhost:4566/000000000000/orders", { queue_url: "http://localhost:4566/000000000000/orders" }],
  ["sqs://orders.fifo", { queue_url: "orders.fifo" }],
  [TOPIC.topic_arn, TOPIC],
  [`sns://${TOPIC.topic_arn}`, TOPIC],
  ["aws://_", {}],
])("reads the URI %s", (uri, config) => {
  const [scheme = "", body = ""] = uri.split(/:(.*)/);
  expect(configOfUri({ scheme, body, params: [] })).toEqual(config);
});

it.each([
  [{ peer: { content: "records" } }, "auto"],
  [{}, "auto"],
  [{ steps: { readsFields: true } }, "auto"],
  [{ peer: { content: "envelopes" } }, false],
  [{ sameType: {}, steps: { readsFields: true, changesFields: true } }, "auto"],
  [{ sameType: {} }, false],
  [{ sameType: {}, steps: { readsFields: true } }, undefined],
])("a copy with %j sets unwrap_sns to %s, unless the user does", (route, expected) => {
  const request = { peer: {}, steps: {}, ...route } as CopyRequest;
  expect(copy.source!(QUEUE, request).config["unwrap_sns"]).toBe(expected);
  expect(copy.source!({ ...QUEUE, unwrap_sns: false }, request).config["unwrap_sns"]).toBe(false);
});

it("keeps the subject of a notification that is unwrapped by default", () => {
  const Body = JSON.stringify({ Type: "Notification", TopicArn: "arn:t", MessageId: "1", Subject: "s", Message: "m" });
  expect(unwrapSns({ Body }, true)).toMatchObject({
    Body: "m",
    MessageAttributes: { sns_subject: { StringValue: "s" } },
  });
});

it.each([
  ["/wA=", { DataType: "Binary", BinaryValue: Buffer.of(255, 0) }],
  ["no Base64", { DataType: "String", StringValue: "no Base64" }],
])("keeps the content of the binary attribute %s of a notification", (Value, expected) => {
  const MessageAttributes = { a: { Type: "Binary", Value } };
  const Body = JSON.stringify({ Type: "Notification", TopicArn: "arn:t", Message: "m", MessageAttributes });
  expect(unwrapSns({ Body })?.MessageAttributes).toEqual({ a: expected });
});

describe("the backlog", () => {
  const old = { Attributes: { SentTimestamp: "100" } };
  const fresh = { Attributes: { SentTimestamp: "101" } };

  function setup(count: number, isFifo = false) {
    let now = 0;
    const backlog = new Backlog({ count, time: 100 }, isFifo, { monotonic: () => now } as Clock);
    const poll = (...messages: (typeof old)[]): boolean => {
      now += 1000;
      backlog.onPoll(messages);
      return backlog.isReceived;
    };
    return { backlog, poll, pollNew: (times: number) => Array.from({ length: times }, () => poll(fresh)).at(-1) };
  }

  it("continues past new messages until the count is reached", () => {
    const { poll, pollNew } = setup(2);
    expect([poll(old), pollNew(8), poll(fresh, old), pollNew(3)]).toEqual([false, false, false, true]);
  });

  it("continues past a count that is too low", () => {
    const { poll, pollNew } = setup(1);
    expect([poll(old), pollNew(2), poll(old), pollNew(2), pollNew(1)]).toEqual([false, false, false, false, true]);
  });

  it("ends if other consumers have taken the old messages", () => {
    const { pollNew } = setup(1000);
    expect([pollNew(10), pollNew(1)]).toEqual([false, true]);
  });

  it("waits for the rest of a FIFO group", () => {
    const { backlog, poll, pollNew } = setup(1, true);
    expect([poll(old), pollNew(30)]).toEqual([false, false]);
    backlog.onSettled([old]);
    expect(pollNew(3)).toBe(true);
  });
});
