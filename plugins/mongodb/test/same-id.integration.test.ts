/** A second document with a stored `_id` is never lost without an option that says so. */
import { expect, it } from "vitest";
import { testBridge, testCollection, testDatabase } from "./servers.ts";

const db = testDatabase();

it.each([
  [{}, expect.stringMatching(/^permanent: .*another document has the _id 1/)],
  [{ on_conflict: "skip" }, "deduplicated"],
  [{ upsert: false }, "deduplicated"],
])("handles other contents under the payload's own _id with %j", async (options, expected) => {
  const output = testCollection(db).endpoint({ format: "raw", ...options });
  const results = await testBridge().send(output, '{"_id":1,"n":1}', '{"_id":1,"n":1}', '{"_id":1,"n":2}');
  expect(results).toEqual(["ok", "deduplicated", expected]);
});

it("delivers the new payload of an envelope that is replaced while a consumer holds it", async () => {
  const { endpoint } = testCollection(db);
  const { bridge, send } = testBridge();
  const { signal } = new AbortController();
  const output = endpoint({ id_field: "id", upsert: true });
  await send(output, '{"id":1,"n":1}');

  const first = await bridge.openConsumer(endpoint({ consume: "delete", lock_timeout_ms: 6000 }));
  const delivery = await first.receive(1, signal);
  await send(output, '{"id":1,"n":2}');
  await delivery.commit(undefined);
  await first.close();

  const second = await bridge.openConsumer(endpoint({ consume: "delete" }), { draining: true });
  const { batch } = await second.receive(1, signal);
  expect(batch.at(0).text()).toBe('{"id":1,"n":2}');
  await second.close();
});
