import { errors, Message } from "@mqb/sdk";
import { describe, expect, it } from "vitest";
import { type Interceptor, MemoryStore } from "./memory-bucket.ts";
import { openLake } from "./open-lake.ts";

const denyListing: Interceptor = async (operation, _key, effect) => {
  if (operation === "list") throw errors.PERMISSION_DENIED({ target: "the lake" });
  return effect();
};

/** Writes the first record of a topic, as a new process would. */
async function archive(store: MemoryStore, topicId: string, text: string, interceptor?: Interceptor): Promise<void> {
  const metadata = {
    "mqb.src.kafka_topic": "orders",
    "mqb.src.kafka_topic_id": topicId,
    "mqb.src.kafka_partition": "0",
    "mqb.src.kafka_offset": "0",
  };
  const { send } = await openLake(store.view(interceptor), { name_by: "source_position" });
  await send([new Message(text, metadata)]);
}

describe("part files of a recreated topic", () => {
  it("are rejected, because their names would repeat", async () => {
    const store = new MemoryStore();
    await archive(store, "first", "old");

    await expect(archive(store, "second", "new")).rejects.toThrow("the topic was recreated");
  });

  it("are still rejected after a run that could not list the folder", async () => {
    const store = new MemoryStore();
    await archive(store, "first", "old");
    await archive(store, "second", "new", denyListing);

    await expect(archive(store, "second", "new")).rejects.toThrow("the topic was recreated");
  });

  it("get names of their own if the folder cannot be listed, and a replay is still skipped", async () => {
    const store = new MemoryStore();
    await archive(store, "first", "old", denyListing);
    await archive(store, "second", "new", denyListing);
    await archive(store, "second", "new", denyListing);

    const contents = store.files().map(([, content]) => content.trim());
    expect(contents.sort()).toEqual(["new", "old"]);
  });
});

it("rejects the topic markers of a newer release", async () => {
  const store = new MemoryStore();
  await store.view().write("lake/_mqb/topic-mqb_format_2", Buffer.alloc(0), null, new AbortController().signal);

  await expect(archive(store, "first", "old")).rejects.toThrow("written by a newer mqb");
  expect(store.objects.size).toBe(1);
});
