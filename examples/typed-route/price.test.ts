import assert from "node:assert/strict";
import { test } from "node:test";
import { Message, silentLogger } from "@mqb/bridge";
import { price } from "./price.ts";

const context = { signal: new AbortController().signal, attempt: 1, log: silentLogger };

await test("computes the total", async () => {
  const result = await price(new Message('{"id":"a","quantity":3,"cents":250}'), context);
  assert.deepEqual(result, { id: "a", total: 750 });
});

await test("rejects an invalid order permanently", async () => {
  await assert.rejects(async () => await price(new Message('{"id":"a"}'), context), { kind: "permanent" });
});
