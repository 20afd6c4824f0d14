import { defineErrors, errorRow, errors, type MqbError } from "@mqb/sdk";

interface TopicParams {
  readonly topic: string;
}

interface PartitionParams extends TopicParams {
  readonly partition: number;
  readonly reason: string;
}

/** A group has one assignment strategy at a time, but its offsets do not depend on it. */
export const GROUP_MIGRATION =
  "mqb supports range and roundrobin, so it cannot share a group with cooperative-sticky members. To migrate, stop all of them and start mqb with the same group_id, which continues at their offsets. To roll back, stop mqb before you start them";

/**
 * Errors of the kafka endpoint. `target` is a host and port. Unlike their common counterparts, `AUTH_FAILED`, `NO_TOPIC` and
 * `NOT_AUTHORIZED` fail the start of a route; see `asEnvironmentFault` and `Subscription.open`.
 */
export const kafkaErrors = defineErrors("MQB_KAFKA", {
  REQUEST_FAILED: errorRow<{ target: string; request: string; reason: string }>({
    kind: "connection",
    message: (p) => `Kafka at ${p.target} did not respond to ${p.request}: ${p.reason}`,
  }),
  AUTH_FAILED: errorRow<{ target: string; mechanism: string; reason: string }>({
    kind: "config",
    message: (p) => `Kafka at ${p.target} rejected ${p.mechanism} authentication: ${p.reason}`,
    hint: "check the credentials, and the mechanism (`sasl.mechanism` in the options)",
  }),
  NO_TOPIC: errorRow<TopicParams & { side: "input" | "output" | "reply" }>({
    kind: "config",
    message: (p) => `Kafka has no topic "${p.topic}"`,
    hint: (p) =>
      p.side === "output" ? "create it, or set `create_topic: true`" : "check the name, or create the topic",
  }),
  TOPIC_RECREATED: errorRow<TopicParams>({
    kind: "connection",
    message: (p) => `the topic "${p.topic}" was deleted and created again`,
    hint: "the route reconnects and reads the new topic from its beginning",
  }),
  GROUP_STRATEGY: errorRow<{ group: string; theirs: string; ours: string }>({
    kind: "config",
    message: (p) =>
      `the members of the consumer group "${p.group}" assign partitions with ${p.theirs}, and this one offers ${p.ours} (INCONSISTENT_GROUP_PROTOCOL)`,
    hint: GROUP_MIGRATION,
  }),
  INVALID_TOPIC: errorRow<TopicParams>({
    kind: "config",
    message: (p) => `"${p.topic}" is not a valid Kafka topic name`,
    hint: "at most 249 letters, digits, dots, underscores and hyphens",
  }),
  NOT_AUTHORIZED: errorRow<{ resource: string; reason: string }>({
    kind: "config",
    message: (p) => `Kafka does not allow ${p.resource}: ${p.reason}`,
    hint: "grant the permission in the cluster's ACLs",
  }),
  NO_LEADER: errorRow<PartitionParams>({
    kind: "connection",
    message: (p) => `partition ${p.partition} of "${p.topic}" has no reachable leader: ${p.reason}`,
  }),
  OFFSET_OUT_OF_RANGE: errorRow<TopicParams & { partition: number; offset: number }>({
    kind: "permanent",
    message: (p) => `offset ${p.offset} of partition ${p.partition} of "${p.topic}" is out of range`,
    hint: 'add ["auto.offset.reset", "earliest"] to consumer_options to continue at the oldest message',
  }),
  GAP: errorRow<TopicParams & { partition: number; offset: number; next: number }>({
    kind: "permanent",
    message: (p) =>
      `Kafka has lost records of partition ${p.partition} of "${p.topic}": offset ${p.offset} is out of range, so reading continues at ${p.next}`,
    hint: "retain records for longer than the longest outage, and keep unclean leader election off",
  }),
  REPLY_LOST: errorRow<TopicParams & { reason: string }>({
    kind: "permanent",
    message: (p) => `a reply to "${p.topic}" cannot be delivered: ${p.reason}`,
    hint: "check the requester's reply_to, and that the topic accepts the reply",
  }),
  NO_OFFSET: errorRow<TopicParams & { partition: number; group: string }>({
    kind: "config",
    message: (p) => `the group "${p.group}" has no offset for partition ${p.partition} of "${p.topic}"`,
    hint: '"auto.offset.reset" in consumer_options is "error": commit an offset first, or set it to earliest or latest',
  }),
  CORRUPT: errorRow<PartitionParams & { offset: number }>({
    kind: "permanent",
    message: (p) =>
      `the record batch at offset ${p.offset} of partition ${p.partition} of "${p.topic}" cannot be read: ${p.reason}`,
    hint: "if the batch is permanently corrupt, move the group's offset past it",
  }),
  TOKEN_DENIED: errorRow<{ source: string; status: number }>({
    kind: "config",
    message: (p) => `${p.source} denied the OAuth token request with HTTP ${p.status}`,
    hint: "check `token_url`, `client_id`, `client_secret` and `scope` in `oauth2`",
  }),
  WRITE_REJECTED: errorRow<PartitionParams>({
    kind: "connection",
    message: (p) => `partition ${p.partition} of "${p.topic}" rejects writes: ${p.reason}`,
    hint: "check that the topic is not internal and that the broker supports the `producer_options`",
  }),
  FENCED: errorRow<{ id: string }>({
    kind: "connection",
    message: (p) =>
      `another producer has taken over the transactional id "${p.id}", or the broker has ended its transaction`,
    hint: "give each running instance of the route its own transactional_id",
  }),
  TRANSACTION: errorRow<{ id: string; action: string; reason: string }>({
    kind: "retryable",
    message: (p) => `the transaction of "${p.id}" could not ${p.action}: ${p.reason}`,
  }),
  TRANSACTION_LOST: errorRow<{ id: string; action: string; reason: string }>({
    kind: "connection",
    message: (p) => `the transaction of "${p.id}" could not ${p.action}: ${p.reason}`,
  }),
  TRANSACTION_INPUT: errorRow<{ id: string; reason: string }>({
    kind: "config",
    message: (p) => `transactional_id "${p.id}": ${p.reason}`,
    hint: "transactions work on routes from kafka with a group_id to kafka on the same cluster",
  }),
});

export function unsupportedVersion(broker: { readonly target: string }, request: string, needed: number): MqbError {
  return errors.INVALID_CONFIG(
    { target: `Kafka at ${broker.target}`, reason: `it does not support ${request} version ${needed}` },
    { hint: "use Kafka 0.11 or newer; transactions require 2.5" },
  );
}

/** A transaction fails as a whole and through no fault of a message, so it uses none of the route's attempts. */
export function transactionFailed(params: { id: string; action: string; reason: string }): MqbError {
  return kafkaErrors.TRANSACTION(params, { outage: "overloaded" });
}

/** @param action Completes "it could not", such as `be joined`. */
export function groupFailed(group: string, action: string, reason: string): MqbError {
  return errors.UNAVAILABLE({ target: `the consumer group "${group}"`, reason: `it could not ${action}: ${reason}` });
}
