import { Kafka, logLevel, type Message, Partitioners } from "kafkajs";
import { onTestFinished } from "vitest";
import { type Reading, server, uniqueName } from "./project.ts";

export async function createTopic(partitions: number) {
  const kafka = new Kafka({ brokers: [server("KAFKA")], logLevel: logLevel.NOTHING });
  const [admin, producer] = [kafka.admin(), kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })];
  const topic = uniqueName();
  await Promise.all([admin.connect(), producer.connect()]);
  await admin.createTopics({ topics: [{ topic, numPartitions: partitions }] });
  onTestFinished(async () => {
    await admin.deleteTopics({ topics: [topic] });
    await Promise.all([admin.disconnect(), producer.disconnect()]);
  });

  return {
    /** The short session lets the group notice a killed member soon. */
    source: {
      uri: `kafka://${server("KAFKA")}/${topic}`,
      consumer_options: [
        ["session.timeout.ms", "6000"],
        ["heartbeat.interval.ms", "1000"],
      ],
    },
    produce: (messages: Message[]) => producer.send({ topic, messages }),
    /** The messages that a group has not committed. */
    async lag(groupId: string) {
      const [committed] = await admin.fetchOffsets({ groupId, topics: [topic] });
      const offsetOf = (id: number) => Number(committed!.partitions.find(({ partition }) => partition === id)!.offset);
      const ends = await admin.fetchTopicOffsets(topic);
      return ends.reduce((sum, { partition, high }) => sum + Number(high) - Math.max(0, offsetOf(partition)), 0);
    },
    /** The members of a group, or 0 during a rebalance. */
    async members(groupId: string) {
      const [group] = (await admin.describeGroups([groupId])).groups;
      return group!.state === "Stable" ? group!.members.length : 0;
    },
    async send(partition: number, all: readonly Reading[]) {
      for (let from = 0; from < all.length; from += 5000) {
        const messages = all
          .slice(from, from + 5000)
          .map((reading) => ({ partition, value: JSON.stringify(reading), timestamp: `${Date.parse(reading.at)}` }));
        await producer.send({ topic, messages });
      }
    },
  };
}
