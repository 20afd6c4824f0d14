import { describe, expect, it } from "vitest";
import { sleep } from "../../src/contract/abort.ts";
import type { OpenContext } from "../../src/contract/context.ts";
import { Message } from "../../src/index.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { never } from "../fakes/deferred.ts";
import { harness } from "../fakes/harness.ts";
import { FakePublisher } from "../fakes/publisher.ts";
import { until } from "../fakes/until.ts";

/** Stops a route whose sink never responds. */
async function abortRoute(
  input: { readonly redelivery: "none" | "in-process" | "durable" },
  { letterFile = true, saveMs = 0 } = {},
) {
  const consumer = new FakeConsumer([["a", "b"]]);
  const publisher = new FakePublisher(() => never());
  const onSave = async (): Promise<void> => void (await sleep(h.clock, saveMs));
  const h = harness({ consumer, publisher, input, run: { letterFile }, onSave });
  await h.route.start();
  await until(() => publisher.running === 1);
  const result = await h.clock.run(h.route.stop({ graceMs: 10 }));
  return { result, errors: h.log.at("error"), warnings: h.log.at("warn"), saved: h.saved };
}

describe("in-flight messages when a route is aborted", () => {
  it("are nacked if the source keeps them", async () => {
    const { result, errors, saved } = await abortRoute({ redelivery: "durable" });
    expect(result.accounting).toMatchObject({ received: 2, nacked: 2, dropped: 0, inFlight: 0 });
    expect([errors, saved]).toEqual([[], []]);
  });

  it.each(["none", "in-process"] as const)("are saved if the source's redelivery is %s", async (redelivery) => {
    const { result, errors, saved } = await abortRoute({ redelivery });
    expect(result.accounting).toMatchObject({ received: 2, nacked: 0, deadLettered: 2, inFlight: 0 });
    expect([errors, saved]).toEqual([[], ["a", "b"]]);
  });

  it("are saved although the disk takes longer than a source may take to close", async () => {
    const { result, errors, saved } = await abortRoute({ redelivery: "none" }, { saveMs: 15_000 });
    expect(result.accounting).toMatchObject({ deadLettered: 2, dropped: 0 });
    expect([errors, saved]).toEqual([[], ["a", "b"]]);
  });

  it("do not keep the route from ending if the disk hangs", async () => {
    const { result, warnings } = await abortRoute({ redelivery: "none" }, { saveMs: 3_600_000 });
    expect(result.accounting).toMatchObject({ deadLettered: 0, dropped: 2 });
    expect(warnings).toContainEqual(expect.stringContaining("the source did not close within 20000 ms"));
  });

  it("count as dropped, with an error in the log, if nothing can keep them", async () => {
    const { result, errors } = await abortRoute({ redelivery: "none" }, { letterFile: false });
    expect(result.accounting).toMatchObject({ received: 2, nacked: 0, dropped: 2, inFlight: 0 });
    expect(errors).toEqual([expect.stringMatching(/2 messages were read and not delivered.*source cannot redeliver/)]);
  });
});

it("a route waits for a dead letter that its closing source has started to write", async () => {
  const onSave = async (): Promise<void> => void (await sleep(h.clock, 5000));
  const consumer = ({ deadLetters, signal }: OpenContext) => {
    const letter = { message: new Message("a"), error: new Error("closed"), attempts: 0, location: undefined };
    const close = async () => void deadLetters!.write("input", [letter], signal);
    return Object.assign(new FakeConsumer(), { close });
  };
  const h = harness({ consumer, input: { redelivery: "none" }, onSave });
  await h.route.start();

  const savedAtEnd = h.route.stop().then(() => [...h.saved]);
  expect(await h.clock.run(savedAtEnd)).toEqual(["a"]);
});
