import { defineErrors, errorRow } from "@mqb/core/plugin";

interface OfTopic {
  readonly topic: string;
}

interface OfPartition extends OfTopic {
  readonly partition: number;
  readonly reason: string;
}

/** Errors of the kafka endpoint. `target` is a host and port. */
export const kafkaErrors = defineErrors("MQB_KAFKA", {
  UNREACHABLE: errorRow<{ target: string; reason: string }>({
    kind: "connection",
    message: (p) => `no connection to Kafka at ${p.target}: ${p.reason}`,
    hint: "check that the broker is running, and that the port, TLS and SASL settings match its listener",
  }),
  LOST: errorRow<{ target: string; reason: string }>({
    kind: "connection",
    message: (p) => `the connection to Kafka at ${p.target} was lost: ${p.reason}`,
  }),
  REQUEST_FAILED: errorRow<{ target: string; request: string; reason: string }>({
    kind: "connection",
    message: (p) => `Kafka at ${p.target} did not respond to ${p.request}: ${p.reason}`,
  }),
  CLOSED: errorRow<{ what: string }>({
    kind: "connection",
    message: (p) => `the kafka ${p.what} is closed`,
  }),
  NOT_LOGGED_IN: errorRow<{ target: string; mechanism: string; reason: string }>({
    kind: "config",
    message: (p) => `Kafka at ${p.target} rejected ${p.mechanism} authentication: ${p.reason}`,
    hint: "check the credentials, and the mechanism (`sasl.mechanism` in the options)",
  }),
  TOO_OLD: errorRow<{ target: string; request: string; needed: number }>({
    kind: "config",
    message: (p) => `Kafka at ${p.target} does not support ${p.request} version ${p.needed}`,
    hint: "use Kafka 0.11 or newer; transactions require 2.5",
  }),
  NO_TOPIC: errorRow<OfTopic & { side: "input" | "output" | "reply" }>({
    kind: "config",
    message: (p) => `Kafka has no topic "${p.topic}"`,
    hint: (p) =>
      p.side === "output"
        ? "create it, or set `create_topic: true`"
        : "check the name, or create it before the route starts",
  }),
  INVALID_TOPIC: errorRow<OfTopic>({
    kind: "config",
    message: (p) => `"${p.topic}" is not a valid Kafka topic name`,
    hint: "at most 249 letters, digits, dots, underscores and hyphens",
  }),
  NOT_CREATED: errorRow<OfTopic & { reason: string }>({
    kind: "config",
    message: (p) => `the topic "${p.topic}" could not be created: ${p.reason}`,
    hint: "create it manually, and set `create_topic: false`",
  }),
  NOT_ALLOWED: errorRow<{ what: string; reason: string }>({
    kind: "config",
    message: (p) => `Kafka does not allow ${p.what}: ${p.reason}`,
    hint: "grant the permission in the cluster's ACLs",
  }),
  NO_COORDINATOR: errorRow<{ of: string; reason: string }>({
    kind: "connection",
    message: (p) => `Kafka has no coordinator for ${p.of}: ${p.reason}`,
  }),
  GROUP_FAILED: errorRow<{ group: string; reason: string; what: string }>({
    kind: "connection",
    message: (p) => `the consumer group "${p.group}" could not ${p.what}: ${p.reason}`,
  }),
  GROUP_REFUSED: errorRow<{ group: string; reason: string }>({
    kind: "config",
    message: (p) => `the consumer group "${p.group}" rejected this member: ${p.reason}`,
    hint: "use the same assignment strategy as the other members (range, roundrobin), and timeouts within the broker's limits",
  }),
  NO_LEADER: errorRow<OfPartition>({
    kind: "connection",
    message: (p) => `partition ${p.partition} of "${p.topic}" has no reachable leader: ${p.reason}`,
  }),
  FETCH_FAILED: errorRow<OfPartition>({
    kind: "connection",
    message: (p) => `partition ${p.partition} of "${p.topic}" cannot be read: ${p.reason}`,
  }),
  OFFSET_GONE: errorRow<OfTopic & { partition: number; offset: number }>({
    kind: "permanent",
    message: (p) => `offset ${p.offset} of partition ${p.partition} of "${p.topic}" is out of range`,
    hint: 'add ["auto.offset.reset", "earliest"] to consumer_options to continue at the oldest message',
  }),
  NO_OFFSET: errorRow<OfTopic & { partition: number; group: string }>({
    kind: "config",
    message: (p) => `the group "${p.group}" has no offset for partition ${p.partition} of "${p.topic}"`,
    hint: '"auto.offset.reset" in consumer_options is "error": commit an offset first, or set it to earliest or latest',
  }),
  CORRUPT: errorRow<OfPartition & { offset: number }>({
    kind: "permanent",
    message: (p) =>
      `the record batch at offset ${p.offset} of partition ${p.partition} of "${p.topic}" cannot be read: ${p.reason}`,
    hint: "if the batch is permanently corrupt, move the group's offset past it",
  }),
  TOO_LARGE: errorRow<OfTopic & { bytes: number }>({
    kind: "permanent",
    message: (p) => `the message of ${p.bytes} bytes exceeds the limit of the topic "${p.topic}"`,
    hint: "raise max.message.bytes of the topic",
  }),
  REJECTED: errorRow<OfPartition>({
    kind: "permanent",
    message: (p) => `partition ${p.partition} of "${p.topic}" rejected the record: ${p.reason}`,
    hint: "a compacted topic requires a key: set `partition_key` if the source has records without one",
  }),
  TIMESTAMP_REJECTED: errorRow<OfTopic & { timestamp: number }>({
    kind: "permanent",
    message: (p) => `the topic "${p.topic}" rejected the record timestamp ${p.timestamp}`,
    hint: "set `preserve_timestamp: false`, or raise message.timestamp.before.max.ms or message.timestamp.after.max.ms of the topic",
  }),
  WRITE_REJECTED: errorRow<OfPartition>({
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
  CLOCK: errorRow<OfTopic>({
    kind: "connection",
    message: (p) => `the topic "${p.topic}" rejects records with this machine's current time`,
    hint: "synchronize the clocks of this machine and the broker; the topic's message.timestamp.after.max.ms and message.timestamp.before.max.ms limit the difference",
  }),
  NOT_STORED: errorRow<OfPartition>({
    kind: "connection",
    message: (p) => `partition ${p.partition} of "${p.topic}" did not confirm the records: ${p.reason}`,
  }),
  GIVEN_UP: errorRow<OfTopic>({
    kind: "retryable",
    message: (p) => `the send to "${p.topic}" was aborted; the message may have been written`,
  }),
  FENCED: errorRow<{ id: string }>({
    kind: "connection",
    message: (p) =>
      `another producer has taken over the transactional id "${p.id}", or the broker has ended its transaction`,
    hint: "give each running instance of the route its own transactional_id",
  }),
  TRANSACTION: errorRow<{ id: string; what: string; reason: string }>({
    kind: "retryable",
    message: (p) => `the transaction of "${p.id}" could not ${p.what}: ${p.reason}`,
  }),
  TRANSACTION_REFUSED: errorRow<{ id: string; what: string; reason: string }>({
    kind: "config",
    message: (p) => `the transaction of "${p.id}" could not ${p.what}: ${p.reason}`,
    hint: '"transaction.timeout.ms" in producer_options must not exceed transaction.max.timeout.ms of the broker',
  }),
  TRANSACTION_LOST: errorRow<{ id: string; what: string; reason: string }>({
    kind: "connection",
    message: (p) => `the transaction of "${p.id}" could not ${p.what}: ${p.reason}`,
  }),
  NOT_OUR_INPUT: errorRow<{ id: string; reason: string }>({
    kind: "config",
    message: (p) => `transactional_id "${p.id}": ${p.reason}`,
    hint: "transactions work on routes from kafka with a group_id to kafka on the same cluster",
  }),
  BAD_URI: errorRow<{ reason: string }>({
    kind: "config",
    message: (p) => `not a kafka URI: ${p.reason}`,
    hint: "kafka://host:9092?topic=orders, or kafka://host1:9092,host2:9092/orders",
  }),
});
