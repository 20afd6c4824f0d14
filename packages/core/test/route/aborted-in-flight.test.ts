import { describe, expect, it } from "vitest";
import { FakeConsumer } from "../fakes/consumer.ts";
import { never } from "../fakes/deferred.ts";
import { harness } from "../fakes/harness.ts";
import { FakePublisher } from "../fakes/publisher.ts";
import { until } from "../fakes/until.ts";

/** Stops a route whose sink never responds. */
async function abortRoute(input: { readonly redelivery: "none" | "in-process" | "durable" }) {
  const consumer = new FakeConsumer([["a", "b"]]);
  const publisher = new FakePublisher(() => never());
  const h = harness({ consumer, publisher, input });
  await h.route.start();
  await until(() => publisher.running === 1);
  const result = await h.clock.run(h.route.stop({ graceMs: 10 }));
  return { result, errors: h.log.at("error") };
}

describe("in-flight messages when a route is aborted", () => {
  it.each([[{ redelivery: "durable" }], [{ redelivery: "in-process" }]] as const)(
    "is nacked if the source can redeliver it: %j",
    async (input) => {
      const { result, errors } = await abortRoute(input);
      expect(result.accounting).toMatchObject({ received: 2, nacked: 2, dropped: 0, inFlight: 0 });
      expect(errors).toEqual([]);
    },
  );

  it.each([[{ redelivery: "none" }]] as const)(
    "counts as dropped, with an error in the log, where the source cannot redeliver: %j",
    async (input) => {
      const { result, errors } = await abortRoute(input);
      expect(result.accounting).toMatchObject({ received: 2, nacked: 0, dropped: 2, inFlight: 0 });
      expect(errors).toEqual([
        expect.stringMatching(/2 messages were read and not delivered.*source cannot redeliver/),
      ]);
    },
  );
});
