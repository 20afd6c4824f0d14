import { batchOf } from "@mqb/core/plugin";
import { within } from "@mqb/testkit";
import { expect, it } from "vitest";
import { NEVER } from "../setup.ts";
import { message, payloads, setUp } from "./setup.ts";

it.each(["a group times out", "its signal aborts"])(
  "leaves no read pending and loses nothing when %s, if the source does not redeliver",
  async (when) => {
    const { clock, source, consumer, receive } = await setUp({}, { below: { redelivery: "none" } });
    source.push([message("x", "1")]);
    await receive();
    const read = source.receive.bind(source);
    // Delivers a message at the moment it is aborted.
    source.receive = async (max, signal) => {
      const delivery = await read(max, signal);
      return signal.aborted ? { ...delivery, batch: batchOf([message("y", "2")]) } : delivery;
    };
    const stop = new AbortController();
    const waiting = consumer.receive(100, stop.signal);
    await source.received(2);
    if (when === "its signal aborts") stop.abort();
    else await clock.advance(300);
    await within(waiting, "it returns");
    expect([source.lastSignal!.aborted, consumer.status!().details]).toMatchObject([true, { open_messages: 2 }]);
    source.push([message("y", "3")]);
    const joined: string[] = [];
    while (!joined.includes("[2,3]")) joined.push(...payloads((await receive()).batch));
    expect(source.violations).toEqual([]);
  },
);

it("keeps its read pending if the source redelivers", async () => {
  const { clock, source, consumer, receive } = await setUp();
  source.push([message("x", "1")]);
  await receive();
  const waiting = consumer.receive(100, NEVER);
  await source.received(2);
  await clock.advance(300);
  expect(payloads((await within(waiting, "it fires")).batch)).toEqual(["[1]"]);
  expect([source.lastSignal!.aborted, source.requested.length]).toEqual([false, 2]);
});
