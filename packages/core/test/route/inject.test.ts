import { expect, it } from "vitest";
import { ACCEPTED, DEAD_LETTERED, FILTERED, failed, Message, MqbError } from "../../src/plugin.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { deferred } from "../fakes/deferred.ts";
import { harness } from "../fakes/harness.ts";
import { FakePublisher } from "../fakes/publisher.ts";

it.each([
  ["delivered", ACCEPTED],
  ["filtered", FILTERED],
  ["deadLettered", DEAD_LETTERED],
  ["dropped", failed(new MqbError("X", "permanent", "invalid"))],
  ["nacked", failed(new Error("busy"))],
])("reports an injected message as %s, although other messages settle meanwhile", async (settlement, outcome) => {
  const injected = deferred();
  const publisher = new FakePublisher(async (batch) => {
    if (batch.at(0).text() === "test") {
      injected.resolve();
      await h.clock.run(new Promise<void>((resolve) => h.clock.timer(1, resolve)));
      return [outcome];
    }
    await injected.promise;
    return [ACCEPTED, FILTERED, DEAD_LETTERED];
  });
  const consumer = new FakeConsumer([["a", "b", "c"]]);
  const h = harness({ consumer, publisher, route: { concurrency: 2, on_error: "drop" }, run: { interactive: true } });
  await h.route.start();
  await h.clock.advance(1);
  expect(await h.route.inject(new Message("test"))).toMatchObject({ settlement });
  await h.clock.run(h.route.stop());
});
