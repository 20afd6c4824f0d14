import { checkRoute, createRegistry } from "@mqb/core";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin, ScriptedConsumer } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { kafkaSchema } from "../src/config.ts";
import plugin, { type KafkaOptions } from "../src/index.ts";

const registry = createRegistry([
  plugin,
  fakePlugin({
    source: { consumer: () => new ScriptedConsumer() },
    sink: { publisher: () => new CollectingPublisher() },
  }),
]);

function problems(side: "input" | "output", kafka: KafkaOptions, route = "r"): string[] {
  const config =
    side === "input" ? { input: { kafka }, output: { sink: {} } } : { input: { source: {} }, output: { kafka } };
  const checked = checkRoute(registry, route, config);
  return checked.problems
    .filter(({ level }) => level === "error")
    .map(({ path, message }) => `${path.join(".")}: ${message}`);
}

const URL = "k1:9092,k2:9092";

it.each(["2026-02-01T12:00:00Z", "2026-02-01 13:00:00+01", "2026-02-01T12:00", "1769947200000"])(
  "reads the time %s",
  (time) => {
    const ms = Date.UTC(2026, 1, 1, 12);
    expect(kafkaSchema.parse({ url: URL, start_from: time, until: time })).toMatchObject({ start_from: ms, until: ms });
  },
);

describe("a kafka configuration", () => {
  it("is valid with brokers and a topic, which defaults to the route name", () => {
    expect(problems("input", { url: URL, topic: "a", group_id: "g" })).toEqual([]);
    expect(problems("output", { url: URL })).toEqual([]);
    expect(problems("output", { brokers: "[::1]:9092" })).toEqual([]);
    expect(problems("input", { url: URL, topic: ["a", "b"] })).toEqual([]);
  });

  it.each<[string, "input" | "output", KafkaOptions, RegExp]>([
    ["no brokers", "input", { topic: "a" }, /needs the field "url"/],
    ["both url and brokers", "input", { url: URL, brokers: URL }, /`brokers` is an alias/],
    [
      "a certificate without TLS",
      "input",
      { url: URL, consumer_options: [["ssl.ca.pem", "x"]] },
      /would use "security.protocol" plaintext/,
    ],
    ["an HTTP URL", "input", { url: "http://x/y" }, /is not a list of brokers/],
    ["credentials in the url", "input", { url: "u:secret@h:1" }, /is not a list of brokers/],
    ["an invalid topic name", "input", { url: URL, topic: "a b" }, /topic/],
    ["two topics to write to", "output", { url: URL, topic: ["a", "b"] }, /topic: a target writes to one topic/],
    [
      "a password without a user",
      "output",
      { url: URL, password: "secret" },
      /username: `password` needs a `username`/,
    ],
    ["a pattern as the output topic", "output", { url: URL, topic: "^a" }, /one topic/],
    ["an invalid pattern", "input", { url: URL, topic: "^(" }, /not a valid topic pattern/],
    ["a start on no day", "input", { url: URL, start_from: "2026-02-30T12:00:00" }, /start_from.*must be/],
    ["a start time in seconds", "input", { url: URL, start_from: 1_769_860_800 }, /start_from.*must be/],
    ["a token provider that is a string", "input", { url: URL, token_provider: "t" as never }, /must be a function/],
    [
      "two authentication methods",
      "input",
      { url: URL, username: "u", password: "secret", token_provider: () => "t" },
      /cannot be combined/,
    ],
    [
      "OAUTHBEARER without a token",
      "input",
      { url: URL, consumer_options: [["sasl.mechanism", "OAUTHBEARER"]] },
      /requires `oauth2`/,
    ],
    [
      "SCRAM without a user",
      "input",
      { url: URL, consumer_options: [["sasl.mechanism", "SCRAM-SHA-256"]] },
      /requires `username`/,
    ],
    [
      "an unsupported mechanism",
      "input",
      { url: URL, consumer_options: [["sasl.mechanism", "GSSAPI"]] },
      /cannot be "GSSAPI"/,
    ],
    ["a user without a password", "output", { url: URL, username: "u" }, /password: `username` needs a `password`/],
    [
      "unused credentials",
      "output",
      { url: URL, username: "u", password: "secret", producer_options: [["security.protocol", "ssl"]] },
      /would not be used/,
    ],
    [
      "an unknown option",
      "output",
      { url: URL, producer_options: [["x", "1"]] },
      /producer_options.0: "x" is not a librdkafka option/,
    ],
    [
      "a transaction with delayed_ack",
      "output",
      { url: URL, transactional_id: "t", delayed_ack: true },
      /transactional_id: a transaction waits/,
    ],
    [
      "a transaction without all acks",
      "output",
      { url: URL, transactional_id: "t", producer_options: [["acks", "1"]] },
      /transactional_id: a transaction needs/,
    ],
    ["a certificate without its key", "output", { url: URL, tls: { required: true, cert_file: "a" } }, /tls/],
  ])("is invalid with %s", (_, side, options, pattern) => {
    const reported = problems(side, options);
    expect(
      reported.some((problem) => pattern.test(problem)),
      reported.join("; "),
    ).toBe(true);
    expect(reported.join()).not.toContain("secret");
  });

  it("requires a topic if the route name is not a valid one", () => {
    expect(problems("output", { url: URL }, "my route")[0]).toMatch(/topic.*is not a valid Kafka topic name/);
  });
});

describe("an output with a transactional_id", () => {
  const input = { kafka: { url: URL, topic: "a", group_id: "g" } };
  const check = (middlewares: readonly object[]): string[] => {
    const output = { kafka: { url: URL, topic: "b", transactional_id: "id" }, middlewares };
    const all = createRegistry([plugin, standard]);
    return checkRoute(all, "r", { input, output }).problems.map(({ code, message }) => `${code} ${message}`);
  };

  it("is rejected with a middleware that removes messages", () => {
    const [problem] = check([{ filter: "true" }]);
    expect(problem).toMatch(/^MQB_KAFKA_OPTION "filter" removes messages/);
  });

  it("is valid with other middlewares", () => {
    expect(check([{ retry: { max_attempts: 2 } }])).toEqual([]);
    expect(check([])).toEqual([]);
  });
});
