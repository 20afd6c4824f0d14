import { expect, it, vi } from "vitest";
import * as capture from "../src/capture/open.ts";
import { testBridge, testCollection, testDatabase } from "./servers.ts";

const db = testDatabase();

it("does not repeat a document that arrives between the start of a tail and its snapshot", async () => {
  const { collection, endpoint } = testCollection(db);
  await collection.insertMany([{ _id: 1 }, { _id: 2 }, { _id: 3 }]);

  // The source reads as soon as it has opened, so an insert after the route's start would usually come too late.
  const { openCapture } = capture;
  vi.spyOn(capture, "openCapture").mockImplementationOnce(async (...parameters) => {
    const reader = await openCapture(...parameters);
    await collection.insertOne({ _id: 4 });
    return reader;
  });

  const { start, texts } = testBridge();
  const ids = () => texts().map((text) => (JSON.parse(text) as { _id: number })._id);
  await start({ input: endpoint({ consume: "capture_all", last: 2 }) });
  await expect.poll(ids).toContain(4);

  // The snapshot has passed this id, so only the change stream delivers it, after any repeat.
  await collection.insertOne({ _id: 0 });
  await expect.poll(ids).toContain(0);

  expect(ids()).toEqual([2, 3, 4, 0]);
});
