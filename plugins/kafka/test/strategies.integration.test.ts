import { PartitionAssigners } from "kafkajs";
import { expect, it, onTestFinished } from "vitest";
import { kafkajs } from "./admin.ts";
import { receiveAll } from "./open.ts";
import { topicWith } from "./routes.ts";
import { KAFKA_URL, withKafka } from "./server.ts";

await withKafka(() => {
  it("a group with another assignment strategy is reported with that strategy and the way to migrate", async () => {
    const topic = await topicWith([]);
    const name = "cooperative-sticky";
    const other = kafkajs.consumer({
      groupId: topic,
      maxWaitTimeInMs: 50,
      partitionAssigners: [(context) => ({ ...PartitionAssigners.roundRobin(context), name })],
    });
    onTestFinished(() => other.disconnect());
    await other.subscribe({ topic });
    await other.run({ eachMessage: async () => {} });

    await expect(receiveAll({ url: KAFKA_URL, topic, group_id: topic }, 1)).rejects.toMatchObject({
      code: "MQB_KAFKA_GROUP_STRATEGY",
      message: expect.stringContaining(`assign partitions with ${name}, and this one offers range, roundrobin`),
      hint: expect.stringMatching(/To migrate.*To roll back/),
    });
  });
});
