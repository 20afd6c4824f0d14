import { drainReadOnly } from "@mqb/testkit";
import { expect, it } from "vitest";
import plugin from "../src/index.ts";
import { createTopic, produce, withAdmin } from "./admin.ts";
import { freshName, KAFKA_URL, withKafka } from "./server.ts";

await withKafka(() => {
  it("a dry run reads from the offsets of a group, without creating or joining one", async () => {
    const topic = freshName();
    await createTopic(topic, { numPartitions: 1 });
    await produce(
      topic,
      ["a", "b", "c"].map((value) => ({ value })),
    );
    const read = async (options: object) =>
      (await drainReadOnly([plugin], { kafka: { url: KAFKA_URL, topic, ...options } })).map((one) => one.text());

    expect(await read({ group_id: topic })).toEqual(["a", "b", "c"]);
    expect(await read({ group_id: topic, start_from: "latest" })).toEqual([]);
    const { groups } = await withAdmin((admin) => admin.listGroups());
    expect(groups.map(({ groupId }) => groupId)).not.toContain(topic);

    await withAdmin((admin) =>
      admin.setOffsets({ groupId: topic, topic, partitions: [{ partition: 0, offset: "2" }] }),
    );
    expect(await read({ group_id: topic })).toEqual(["c"]);
    expect(await read({ group_id: topic })).toEqual(["c"]);
  });
});
