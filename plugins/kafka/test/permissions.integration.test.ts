import { codeOf, describeError } from "@mqb/core/plugin";
import { eventually } from "@mqb/testkit";
import {
  type AclEntry,
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  ConfigResourceTypes,
  ResourcePatternTypes,
} from "kafkajs";
import { beforeAll, expect, it } from "vitest";
import type { KafkaOptions } from "../src/index.ts";
import { committedTotal, offsetsOf, withAdmin } from "./admin.ts";
import { saslPlaintext } from "./credentials.ts";
import { sendAll } from "./open.ts";
import { drain, kafka, texts, topicWith } from "./routes.ts";
import { freshName, PASSWORD, SASL_URL, withKafka } from "./server.ts";

const USER = "restricted";
const { ALLOW, DENY } = AclPermissionTypes;
const LOGIN = { url: SASL_URL, username: USER, password: PASSWORD };
const source = (topic: string, options: KafkaOptions) =>
  kafka(topic, { ...LOGIN, consumer_options: saslPlaintext, ...options });
const sink = (topic: string, options: KafkaOptions = {}) =>
  kafka(topic, { ...LOGIN, producer_options: saslPlaintext, ...options });

type Permission = readonly [keyof typeof AclOperationTypes, keyof typeof AclResourceTypes, name: string];

function entry(
  [operation, type, resourceName]: Permission,
  user: string,
  permissionType: AclPermissionTypes,
): AclEntry {
  return {
    resourceType: AclResourceTypes[type],
    resourceName,
    resourcePatternType: ResourcePatternTypes.LITERAL,
    principal: `User:${user}`,
    host: "*",
    operation: AclOperationTypes[operation],
    permissionType,
  };
}

function createAcls(acl: AclEntry[]): Promise<void> {
  return withAdmin(async (admin) => {
    await admin.createAcls({ acl });
    for (const filter of acl)
      await eventually(async () => (await admin.describeAcls(filter)).resources.length > 0, "the ACL", 60_000);
  });
}

/** The server denies everything else on a resource that has an ACL. The other client of the tests keeps its access. */
function grant(...permissions: readonly Permission[]): Promise<void> {
  return createAcls(
    permissions.flatMap((permission) => [
      entry(["ALL", permission[1], permission[2]], "ANONYMOUS", ALLOW),
      entry(permission, USER, ALLOW),
    ]),
  );
}

await withKafka(() => {
  beforeAll(async () => {
    // In this order, because the first ACL of the cluster would lock out the other tests.
    const cluster: Permission = ["ALL", "CLUSTER", "kafka-cluster"];
    await createAcls([entry(cluster, "*", ALLOW)]);
    await createAcls([entry(cluster, USER, DENY)]);
  });

  it("a source needs Read on its topic and group, and a sink Write on its topic", async () => {
    const [from, to, group_id] = [await topicWith([{ value: "a" }]), await topicWith([]), freshName()];
    await grant(["READ", "TOPIC", from], ["READ", "GROUP", group_id], ["WRITE", "TOPIC", to]);

    await drain(source(from, { group_id }), { output: sink(to) });
    expect(texts(await drain(kafka(to, { peek: true })))).toEqual(["a"]);
    expect(await committedTotal(group_id)).toBe(1);

    const error = await sendAll(sink(from).kafka, ["b"]).catch((thrown: unknown) => thrown);
    expect(codeOf(error), describeError(error)).toBe("MQB_KAFKA_NOT_AUTHORIZED");
  });

  it("a transactional sink also needs Write on its id", async () => {
    const [from, to, id] = [await topicWith([{ value: "a" }]), await topicWith([]), freshName()];
    await grant(
      ["READ", "TOPIC", from],
      ["READ", "GROUP", id],
      ["WRITE", "TOPIC", to],
      ["WRITE", "TRANSACTIONAL_ID", id],
    );

    await drain(source(from, { group_id: id }), { output: sink(to, { transactional_id: id }) });
    await eventually(async () => (await committedTotal(id)) === 1, "the transaction", 60_000);
  });

  it("a copy that may not read the settings of its source creates a topic in which nothing expires", async () => {
    const [from, to] = [await topicWith([{ value: "a" }], { numPartitions: 2 }), freshName()];
    await grant(["READ", "TOPIC", from], ["WRITE", "TOPIC", to], ["CREATE", "TOPIC", to]);

    await drain(source(from, { peek: true }), { output: sink(to, { copy_topic_config: true }) });
    expect(await offsetsOf(to)).toHaveLength(2);
    const resources = [{ type: ConfigResourceTypes.TOPIC, name: to, configNames: ["retention.ms"] }];
    const described = await withAdmin((admin) => admin.describeConfigs({ resources, includeSynonyms: false }));
    expect(described.resources[0]!.configEntries[0]!.configValue).toBe("-1");
  });
});
