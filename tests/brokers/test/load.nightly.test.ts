import { createBridge, createRegistry } from "@mqb/core";
import { describeError } from "@mqb/core/plugin";
import { CollectingPublisher, fakePlugin, randomFrom } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { amqp, type Broker, kafka, nats, redis, sqs } from "./brokers.ts";
import { PLUGINS, withOptions } from "./routes.ts";

const COUNT = 300;

async function backlog(broker: Broker<unknown>) {
  const channel = await broker.open((cleanup) => onTestFinished(cleanup));
  const random = randomFrom(1);
  await channel.write(Array.from({ length: COUNT }, (_, n) => broker.generate(random, n)));
  return channel.input;
}

/** Drains `input` into a load. Returns the number of its messages, or the error. */
async function load(input: object, commit: () => Promise<void> = async () => {}): Promise<number | string> {
  const sink = new CollectingPublisher();
  const plugin = fakePlugin({
    table: {
      output: { load: { setting: "load_mode: atomic_append", replaces: false } },
      publisher(_config, context) {
        context.load!.onCommit(commit);
        return sink;
      },
    },
  });
  const route = createBridge({ registry: createRegistry([...PLUGINS, plugin]) }).route("load", {
    input,
    output: { table: {} },
    exit_on_empty: true,
    batch_size: 10,
    commit_concurrency_limit: 2,
    startup_timeout_ms: 60_000,
  } as never);
  await route.start();
  const { outcome, error } = await route.done;
  return outcome === "completed" ? sink.messages.length : describeError(error);
}

it.each(Object.entries({ amqp, kafka, nats, redis, sqs }))(
  "acknowledges a backlog of %s only after the whole of it is committed",
  async (name, broker) => {
    const written = await backlog(broker);
    // Redis returns the pending entries of a consumer only to one with the same name.
    const input = name === "redis" ? withOptions(written, { consumer_name: "c" }) : written;
    expect(await load(input, () => Promise.reject(new Error("disk full")))).toContain("disk full");
    expect(await load(input)).toBe(COUNT);
    expect(await load(input)).toBe(0);
  },
);

it("fails instead of committing a part if the server limits the unacknowledged messages", async () => {
  const input = await backlog(nats);
  expect(await load(withOptions(input, { prefetch_count: 50 }))).toContain("while 50 are unacknowledged");
  expect(await load(withOptions(input, { prefetch_count: 1000 }))).toBe(COUNT);
});
