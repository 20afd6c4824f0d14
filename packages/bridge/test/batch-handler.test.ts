import { Message } from "@mqb/core";
import { expect, it, vi } from "vitest";
import * as z from "zod";
import { batchCommand, batchEvent } from "../src/index.ts";
import { context } from "./setup.ts";

const messages = ['{"n":1}', "{", '{"n":"x"}', '{"n":4}'].map((text) => new Message(text));
const schema = z.object({ n: z.number() });

it("passes only the valid messages to one call, and maps its results back", async () => {
  const handle = vi.fn((values: readonly { n: number }[]) => values.map(({ n }) => (n === 4 ? { twice: 8 } : null)));
  const results = (await batchCommand(schema, handle).batch(messages, context))!;
  expect(handle.mock.calls).toEqual([[[{ n: 1 }, { n: 4 }], [messages[0], messages[3]], context]]);
  expect(results.slice(0, 3)).toMatchObject([null, { code: "MQB_CORE_NOT_JSON" }, { code: "MQB_BRIDGE_INVALID" }]);
  expect(results[3]).toEqual({ twice: 8 });
});

it("does not call the function if no message is valid", async () => {
  const handle = vi.fn();
  await batchEvent(schema, handle).batch(messages.slice(1, 3), context);
  expect(handle).not.toHaveBeenCalled();
});

it("ignores what an event returns, and rejects a command with too few results", async () => {
  expect(await batchEvent(() => ["x"]).batch(messages.slice(0, 2), context)).toEqual([null, null]);
  await expect(batchCommand(() => ["x"]).batch(messages, context)).rejects.toMatchObject({ kind: "config" });
});
