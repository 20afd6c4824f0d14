import { describe, expect, it } from "vitest";
import { FILTERED, failed, MqbError } from "../../src/plugin.ts";
import { FakeConsumer, untilAborted } from "../fakes/consumer.ts";
import { deferred } from "../fakes/deferred.ts";
import { type HarnessOptions, harness } from "../fakes/harness.ts";
import { FakePublisher } from "../fakes/publisher.ts";

type Options = HarnessOptions<FakeConsumer, FakePublisher>;

const invalid = new MqbError("X", "permanent", "secret payload");
const down = new MqbError("X", "connection", "secret address");
const overloaded = new MqbError("X", "retryable", "503", { outage: "overloaded" });

const messages = (count: number, text = "bad"): string[] => new Array<string>(count).fill(text);
const source = (...batches: string[][]) => new FakeConsumer(batches);
const missing = () => Object.assign(source(), { status: () => ({ healthy: true, target: "t", isMissing: true }) });
const failing = (error: Error) => new FakePublisher(() => Promise.reject(error));

/** Accepts `good`, filters out `skip`, and rejects the other messages. */
function picky(): FakePublisher {
  const outcomes = { good: { type: "accepted" } as const, skip: FILTERED };
  return new FakePublisher((batch) =>
    Array.from(batch, (message) => outcomes[message.text() as keyof typeof outcomes] ?? failed(invalid)),
  );
}

async function started(options: Options) {
  const h = harness({ ...options, run: { unreachable: "keep" } });
  await h.clock.run(h.route.start());
  return h;
}

describe("the attention of a route", () => {
  it.each<[string, string | undefined, Options]>([
    ["is idle", undefined, {}],
    ["filters out everything", undefined, { consumer: source(messages(9, "skip")), publisher: picky() }],
    [
      "filters out nearly everything",
      undefined,
      { consumer: source(messages(9, "skip"), messages(3)), publisher: picky() },
    ],
    ["rejects one message", undefined, { consumer: source(messages(1)), publisher: picky() }],
    ["delivers some messages", undefined, { consumer: source([...messages(9), "good"]), publisher: picky() }],
    ["rejects everything", "rejecting", { consumer: source(messages(3)), publisher: picky() }],
    [
      "keeps failing at a message",
      "rejecting",
      { consumer: source(["a"]), publisher: failing(new Error("500")), input: { orderedCommit: true } },
    ],
    ["has an overloaded target", "waiting", { consumer: source(["a"]), publisher: failing(overloaded) }],
    ["cannot open its target", "waiting", { publisher: () => Promise.reject(down) }],
    [
      "gets no response",
      "waiting",
      { consumer: source(["a"]), publisher: new FakePublisher((_b, _c, signal) => untilAborted(signal)) },
    ],
    ["cannot open its source", "source_missing", { consumer: () => Promise.reject(down) }],
    ["waits for its source to exist", "source_missing", { consumer: missing() }],
  ])("that %s is %s, and none during a pause or after a stop", async (_, reason, options) => {
    const h = await started(options);
    await h.clock.advance(61_000);
    const { attention } = h.route.status();
    expect(attention?.reason).toBe(reason);
    expect(attention?.message ?? "").not.toContain("secret");

    h.route.pause();
    expect(h.route.status().attention).toBeUndefined();
    h.route.resume();
    await h.clock.run(h.route.stop());
    expect(h.route.status().attention).toBeUndefined();
  });

  it("remains after it has failed to open its source", async () => {
    const h = harness({ consumer: () => Promise.reject(new MqbError("X", "config", "no such table")) });
    await expect(h.route.start()).rejects.toThrow();
    expect(h.route.status()).toMatchObject({ state: "failed", attention: { reason: "source_missing" } });
  });

  it("ends when a route that has delivered stays idle after its failures", async () => {
    const h = await started({ consumer: source(["good"], messages(3)), publisher: picky() });
    await h.clock.advance(299_000);
    expect(h.route.status().attention?.reason).toBe("rejecting");
    await h.clock.advance(1000);
    expect(h.route.status().attention).toBeUndefined();
    await h.clock.run(h.route.stop());
  });

  it("is set a minute after the last delivery, and cleared by the next one", async () => {
    const gate = deferred();
    const consumer: FakeConsumer = new FakeConsumer([
      ["good"],
      messages(3),
      () => gate.promise.then(() => consumer.deliver(["good"])),
    ]);
    const h = await started({ consumer, publisher: picky() });
    await h.clock.advance(59_000);
    expect(h.route.status().attention).toBeUndefined();
    await h.clock.advance(1000);
    expect(h.route.status()).toMatchObject({ healthy: true, attention: { reason: "rejecting" } });

    gate.resolve();
    await h.clock.advance(120_000);
    expect(h.route.status().attention).toBeUndefined();
    await h.clock.run(h.route.stop());
  });
});
