import assert from "node:assert/strict";
import { test } from "node:test";
import { Message, silentLogger } from "@mqb/core";
import { price } from "./price.ts";

const context = { signal: new AbortController().signal, attempt: 1, log: silentLogger };

await test("computes the total and keeps the metadata", async () => {
  const result = await price(new Message('{"id":"a","quantity":3,"cents":250}', { tenant: "acme" }), context);
  assert(result instanceof Message);
  assert.deepEqual(result.json(), { id: "a", total: 750 });
  assert.equal(result.metadata.get("tenant"), "acme");
});

await test("rejects an invalid order permanently", async () => {
  await assert.rejects(async () => await price(new Message('{"id":"a"}'), context), { kind: "permanent" });
});
