import { ACCEPTED, batchOf, FILTERED, Message } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { texts } from "@mqb/testkit";
import { expect, it, vi } from "vitest";
import { NEVER } from "../setup.ts";
import { filteredSink } from "./setup.ts";

const batchFrom = (...payloads: string[]) => batchOf(payloads.map((text) => new Message(text)));

it("sends the matches of each prepared batch, in any order", async () => {
  const { sink, publisher } = await filteredSink();
  const [first, second] = [batchFrom("drop", "a"), batchFrom("b", "drop", "c")];
  publisher.unsafePrepareSend!(second);
  publisher.unsafePrepareSend!(first);
  expect(sink.sends).toEqual([]);
  expect(await publisher.send(first, NEVER)).toEqual([FILTERED, ACCEPTED]);
  expect(await publisher.send(second, NEVER)).toEqual([ACCEPTED, FILTERED, ACCEPTED]);
  expect(sink.sends.map(texts)).toEqual([["a"], ["b", "c"]]);
});

it("reports an evaluation error at the send, and evaluates a prepared batch only once", async () => {
  const { publisher } = await filteredSink();
  const batch = batchFrom("a", "broken");
  publisher.unsafePrepareSend!(batch);
  const read = vi.spyOn(batch, "payload");
  const outcomes = await publisher.send(batch, NEVER);
  expect(outcomes).toMatchObject([ACCEPTED, { error: { code: "MQB_STANDARD_FILTER_FAILED" } }]);
  expect(read).not.toHaveBeenCalledWith(1);
});
