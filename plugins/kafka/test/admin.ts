import { GrowingBuffer } from "@mqb/sdk/unstable";
import { eventually } from "@mqb/testkit";
import {
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  type Admin,
  CompressionCodecs,
  type ITopicConfig,
  Kafka,
  logLevel,
  type Message,
  ResourcePatternTypes,
} from "kafkajs";
import { expect, vi } from "vitest";
import { Codecs, MAX_DECOMPRESSED_BYTES } from "../src/wire/codecs.ts";
import { KAFKA_URL } from "./server.ts";

// kafkajs supports only gzip by itself.
const codecs = new Codecs();
for (const number of [2, 3, 4]) {
  CompressionCodecs[number as keyof typeof CompressionCodecs] = () => ({
    compress: async ({ buffer }: { readonly buffer: Buffer }) => (await codecs.load(number)).compress(buffer),
    decompress: async (bytes: Buffer) => {
      const out = new GrowingBuffer(bytes.length);
      (await codecs.load(number)).decompress(bytes, 0, bytes.length, out, MAX_DECOMPRESSED_BYTES);
      return out.written();
    },
  });
}

/** An independent client that does not use this package's code. */
export const kafkajs: Kafka = kafkajsClient(KAFKA_URL);

export function kafkajsClient(url: string): Kafka {
  return new Kafka({ clientId: "test", brokers: url.split(","), logLevel: logLevel.NOTHING, retry: { retries: 20 } });
}

export async function withAdmin<T>(body: (admin: Admin) => Promise<T>, url: string = KAFKA_URL): Promise<T> {
  const admin = kafkajsClient(url).admin();
  await admin.connect();
  try {
    return await body(admin);
  } finally {
    await admin.disconnect();
  }
}

export async function createTopic(
  topic: string,
  extra: Partial<ITopicConfig> = {},
  url: string = KAFKA_URL,
): Promise<void> {
  const topics = [{ topic, numPartitions: 1, ...extra }];
  await withAdmin((admin) => admin.createTopics({ topics, waitForLeaders: false }), url);
  await offsetsOf(topic, url, topics[0]!.numPartitions);
}

/** Deletes a topic and creates an empty one with the same name. */
export async function recreateTopic(topic: string): Promise<void> {
  await withAdmin(async (admin) => {
    await admin.deleteTopics({ topics: [topic] });
    await eventually(async () => !(await admin.listTopics()).includes(topic), "the deletion", 60_000);
  });
  await createTopic(topic);
}

/** Grows a topic to `count` partitions. Resolves when the broker serves them. */
export async function addPartitions(topic: string, count: number): Promise<void> {
  await withAdmin((admin) => admin.createPartitions({ topicPartitions: [{ topic, count }] }));
  await offsetsOf(topic, KAFKA_URL, count);
}

/**
 * The first and last offsets of a topic, once the broker serves all of its partitions, and at least `count`.
 * The metadata names a new partition's leader before that broker has opened its log. Until then it responds with
 * NOT_LEADER_OR_FOLLOWER, even if a sibling partition already accepts records, and the kafkajs admin does not retry.
 */
export function offsetsOf(topic: string, url: string = KAFKA_URL, count = 1): ReturnType<Admin["fetchTopicOffsets"]> {
  const served = async () => {
    // A new client each time, because kafkajs caches the metadata.
    const offsets = await withAdmin((admin) => admin.fetchTopicOffsets(topic), url);
    expect(offsets.length).toBeGreaterThanOrEqual(count);
    return offsets;
  };
  return vi.waitFor(served, { timeout: 60_000 });
}

/** Writes records with the other client. */
export async function produce(topic: string, messages: readonly Message[]): Promise<void> {
  // Idempotent, because the client resends the whole request if one partition is not ready.
  const producer = kafkajs.producer({ allowAutoTopicCreation: false, idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  try {
    await producer.send({ topic, messages: [...messages] });
  } finally {
    await producer.disconnect();
  }
}

/** The sum of a group's committed offsets. */
export async function committedTotal(groupId: string, url: string = KAFKA_URL): Promise<number> {
  const topics = await withAdmin((admin) => admin.fetchOffsets({ groupId }), url);
  return topics
    .flatMap(({ partitions }) => partitions)
    .reduce((sum, { offset }) => sum + Math.max(0, Number(offset)), 0);
}

/** Denies an operation on a topic to all users. Resolves with a function that allows it again. */
export async function deny(
  operation: "READ" | "WRITE",
  topic: string,
  url: string = KAFKA_URL,
): Promise<() => Promise<void>> {
  const resource = {
    resourceType: AclResourceTypes.TOPIC,
    resourceName: topic,
    resourcePatternType: ResourcePatternTypes.LITERAL,
    principal: "User:*",
    host: "*",
  };
  const allowed = { ...resource, operation: AclOperationTypes.ALL, permissionType: AclPermissionTypes.ALLOW };
  const denied = { ...resource, operation: AclOperationTypes[operation], permissionType: AclPermissionTypes.DENY };
  await withAdmin(async (admin) => {
    await admin.createAcls({ acl: [allowed, denied] });
    await eventually(async () => (await admin.describeAcls(denied)).resources.length > 0, "the ACL", 30_000);
  }, url);
  return async () => void (await withAdmin((admin) => admin.deleteAcls({ filters: [denied] }), url));
}
