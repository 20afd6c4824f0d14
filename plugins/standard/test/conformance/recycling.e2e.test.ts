import type {} from "@mqb/core/unstable";
import { fakeContext, lineBatch, ScriptedConsumer } from "@mqb/testkit";
import { expect, it } from "vitest";
import standard from "../../src/index.ts";
import { fakeExpressions } from "../fake-expressions.ts";
import { NEVER } from "../setup.ts";

const CONFIGURATIONS: Readonly<Record<string, unknown>> = {
  filter: { expression: "nothing has this", on_error: "fail" },
  id: "${message:id}",
  metrics: {},
};
const recyclers = Object.entries(standard.middlewares!).filter(
  ([, { unsafeBufferReuse, input }]) => unsafeBufferReuse && input,
);

it("lists the input middlewares that retain no buffers", () => {
  expect(recyclers.map(([name]) => name).sort()).toEqual(Object.keys(CONFIGURATIONS));
});

it.each(recyclers)("%s recycles the source's batch", async (name, middleware) => {
  const source = new ScriptedConsumer().push(lineBatch(3));
  let released = 0;
  const receive = source.receive.bind(source);
  source.receive = async (max, signal) => ({ ...(await receive(max, signal)), unsafeRecycle: () => void released++ });
  const context = fakeContext({ plugins: [fakeExpressions] });
  const consumer = await middleware.input!(source, CONFIGURATIONS[name], context);
  const delivery = await consumer.receive(10, NEVER);
  await delivery.commit();
  expect(released).toBe(0);
  delivery.unsafeRecycle!();
  expect(released).toBe(1);
});

it("a filter recycles emptied batches and all parts of refilled ones", async () => {
  for (const matches of [0, 2]) {
    const source = new ScriptedConsumer();
    const batch = lineBatch(4);
    source.push(batch).push(lineBatch(1));
    let released = 0;
    const receive = source.receive.bind(source);
    source.receive = async (max, signal) => ({ ...(await receive(max, signal)), unsafeRecycle: () => void released++ });
    const predicate = {
      test: ({ length }: { length: number }) => ({
        matched: Uint32Array.from({ length: length === 4 ? matches : length }, (_, i) => i),
      }),
    };
    const service = () => ({ predicate: () => predicate }) as never;
    const context = { ...fakeContext({ below: { redelivery: "durable" } }), service };
    const settings = { expression: "x", on_error: "fail" };
    const consumer = await standard.middlewares!["filter"]!.input!(source, settings, context);
    const delivery = await consumer.receive(4, NEVER);
    await delivery.commit();
    delivery.unsafeRecycle!();
    expect(released).toBe(source.deliveries.length);
  }
});
