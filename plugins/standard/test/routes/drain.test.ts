import { batchOf, Message } from "@mqb/core/plugin";
import { texts } from "@mqb/testkit";
import { expect, it } from "vitest";
import { run, setUp } from "./setup.ts";

it("reads exactly one batch from a static source", async () => {
  const { sink, bridge } = setUp();
  const config = { input: { static: "n${gen:counter}" }, output: { sink: {} }, batch_size: 3, exit_on_empty: true };
  expect(await run(bridge, "r", config)).toMatchObject({ outcome: "completed", accounting: { delivered: 3 } });
  expect(texts(sink.messages)).toEqual(["n0", "n1", "n2"]);
});

it("ends after the last message when everything is filtered out", async () => {
  const { source, sink, bridge } = setUp();
  const drops = (count: number) => batchOf(Array.from({ length: count }, (_, i) => new Message(`drop ${i}`)));
  for (let i = 0; i < 20; i++) source.push(drops(10));
  source.push(batchOf([new Message("last")])).pushEnd();
  const input = { source: {}, middlewares: [{ filter: "drop" }] };
  const result = await run(bridge, "r", { input, output: { sink: {} }, batch_size: 10, exit_on_empty: true });
  expect(result).toMatchObject({
    outcome: "completed",
    accounting: { received: 201, filtered: 200, delivered: 1, inFlight: 0 },
  });
  expect(texts(sink.messages)).toEqual(["last"]);
  expect(source.commits).toHaveLength(source.deliveries.length);
});

it("ends a route as failed at a message that the filter cannot read", async () => {
  for (const side of ["input", "output"] as const) {
    const { source, sink, bridge } = setUp();
    source.push(batchOf([new Message("a"), new Message("broken"), new Message("b")])).pushEnd();
    const filter = [{ filter: "drop" }];
    const config =
      side === "input"
        ? { input: { source: {}, middlewares: filter }, output: { sink: {} } }
        : { input: { source: {} }, output: { sink: {}, middlewares: filter } };
    const result = await run(bridge, "r", { ...config, exit_on_empty: true });
    const error = { cause: { code: "MQB_STANDARD_FILTER_FAILED" }, hint: expect.stringContaining("dead_letter") };
    expect(result).toMatchObject({ outcome: "failed", error });
    expect(source.commits[0]!.dispositions?.map(({ type }) => type)).toEqual(["ack", "nack", "nack"]);
    expect(sink.messages.map((message) => message.text())).toEqual(["a"]);
  }
});
