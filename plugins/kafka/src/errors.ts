import { defineErrors, errorRow } from "@mqb/sdk";

interface TopicParams {
  readonly topic: string;
}

interface PartitionParams extends TopicParams {
  readonly partition: number;
  readonly reason: string;
}

/** Errors of the kafka endpoint. `target` is a host and port. */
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
  UNSUPPORTED_VERSION: errorRow<{ target: string; request: string; needed: number }>({
    kind: "config",
    message: (p) => `Kafka at ${p.target} does not support ${p.request} version ${p.needed}`,
    hint: "use Kafka 0.11 or newer; transactions require 2.5",
  }),
  NO_TOPIC: errorRow<TopicParams & { side: "input" | "output" | "reply" }>({
    kind: "config",
    message: (p) => `Kafka has no topic "${p.topic}"`,
    hint: (p) =>
      p.side === "output"
        ? "create it, or set `create_topic: true`"
        : "check the name, or create it before the route starts",
  }),
  INVALID_TOPIC: errorRow<TopicParams>({
    kind: "config",
    message: (p) => `"${p.topic}" is not a valid Kafka topic name`,
    hint: "at most 249 letters, digits, dots, underscores and hyphens",
  }),
  NOT_CREATED: errorRow<TopicParams & { reason: string }>({
    kind: "config",
    message: (p) => `the topic "${p.topic}" could not be created: ${p.reason}`,
    hint: "create it manually, and set `create_topic: false`",
  }),
  NOT_AUTHORIZED: errorRow<{ resource: string; reason: string }>({
    kind: "config",
    message: (p) => `Kafka does not allow ${p.resource}: ${p.reason}`,
    hint: "grant the permission in the cluster's ACLs",
  }),
  GROUP_FAILED: errorRow<{ group: string; reason: string; action: string }>({
    kind: "connection",
    message: (p) => `the consumer group "${p.group}" could not ${p.action}: ${p.reason}`,
  }),
  JOIN_REJECTED: errorRow<{ group: string; reason: string }>({
    kind: "config",
    message: (p) => `the consumer group "${p.group}" rejected this member: ${p.reason}`,
    hint: "use the same assignment strategy as the other members (range, roundrobin), and timeouts within the broker's limits",
  }),
  NO_LEADER: errorRow<PartitionParams>({
    kind: "connection",
    message: (p) => `partition ${p.partition} of "${p.topic}" has no reachable leader: ${p.reason}`,
  }),
  FETCH_FAILED: errorRow<PartitionParams>({
    kind: "connection",
    message: (p) => `partition ${p.partition} of "${p.topic}" cannot be read: ${p.reason}`,
  }),
  OFFSET_OUT_OF_RANGE: errorRow<TopicParams & { partition: number; offset: number }>({
    kind: "permanent",
    message: (p) => `offset ${p.offset} of partition ${p.partition} of "${p.topic}" is out of range`,
    hint: 'add ["auto.offset.reset", "earliest"] to consumer_options to continue at the oldest message',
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
  WRITE_REJECTED: errorRow<PartitionParams>({
    kind: "connection",
    message: (p) => `partition ${p.partition} of "${p.topic}" rejects writes: ${p.reason}`,
    hint: "check that the topic is not internal and that the broker supports the `producer_options`",
  }),
  TOKEN_UNAVAILABLE: errorRow<{ source: string; reason: string }>({
    kind: "connection",
    message: (p) => `failed to get an OAuth token from ${p.source}: ${p.reason}`,
  }),
  TOKEN_DENIED: errorRow<{ source: string; status: number }>({
    kind: "config",
    message: (p) => `${p.source} denied the OAuth token request with HTTP ${p.status}`,
    hint: "check `token_url`, `client_id`, `client_secret` and `scope` in `oauth2`",
  }),
  CLOCK: errorRow<TopicParams>({
    kind: "connection",
    message: (p) => `the topic "${p.topic}" rejects records with this machine's current time`,
    hint: "synchronize the clocks of this machine and the broker; the topic's message.timestamp.after.max.ms and message.timestamp.before.max.ms limit the difference",
  }),
  NOT_STORED: errorRow<PartitionParams>({
    kind: "connection",
    message: (p) => `partition ${p.partition} of "${p.topic}" did not confirm the records: ${p.reason}`,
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
  TRANSACTION_REJECTED: errorRow<{ id: string; action: string; reason: string }>({
    kind: "config",
    message: (p) => `the transaction of "${p.id}" could not ${p.action}: ${p.reason}`,
    hint: '"transaction.timeout.ms" in producer_options must not exceed transaction.max.timeout.ms of the broker',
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
