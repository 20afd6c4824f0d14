import { checkTls } from "@mqb/net";
import type { CheckContext, Diagnostic } from "@mqb/sdk";
import { checkDestination, isTemplate } from "@mqb/sdk";
import { usesOAuth } from "./client/oauth.ts";
import { securityOf } from "./client/open.ts";
import { isPattern, type KafkaConfig, topicsOf } from "./config.ts";
import { consumerOptions } from "./options/consumer.ts";
import type { OptionProblem } from "./options/option.ts";
import { producerOptions } from "./options/producer.ts";

const OPTION = "MQB_KAFKA_OPTION";
const ONE_TOPIC = "MQB_KAFKA_ONE_TOPIC";
const LOGIN = "MQB_KAFKA_LOGIN";
const TRANSACTION = "MQB_KAFKA_TRANSACTION_CONFLICT";

/** Middlewares that remove messages from a batch. A transaction cannot commit an offset past a removed message. */
const REMOVING_MIDDLEWARES: ReadonlySet<string> = new Set([
  "aggregate",
  "deduplication",
  "filter",
  "handler",
  "pack",
  "weak_join",
]);

/** Reports invalid combinations of options, and options without effect. */
export function checkKafka(config: KafkaConfig, context: CheckContext): Diagnostic[] {
  const { side, route } = context;
  const diagnostics: Diagnostic[] = [];
  const error = (path: Diagnostic["path"], code: string, message: string, hint?: string): void => {
    diagnostics.push({ level: "error", path, code, message, ...(hint === undefined ? {} : { hint }) });
  };
  const producer = producerOptions(config.producer_options);
  const consumer = consumerOptions(config.consumer_options);
  diagnostics.push(...optionDiagnostics("producer_options", producer.problems));
  diagnostics.push(...optionDiagnostics("consumer_options", consumer.problems));
  diagnostics.push(...checkTls(config.tls ?? undefined, ["tls"], "client"));

  const [topic, ...otherTopics] = topicsOf(config, route);
  if (side === "output" && (otherTopics.length > 0 || isPattern(topic!)))
    error(["topic"], ONE_TOPIC, "an output writes to one topic");
  for (const name of [topic!, ...otherTopics]) diagnostics.push(...checkDestination(name, "topic", side));
  diagnostics.push(...checkDestination(config.partition_key ?? "", "partition_key", "output"));
  const options = side === "input" ? consumer.options : producer.options;
  const { sasl } = securityOf(config, options);
  const [login, extra] = (["username", "oauth2", "token_provider"] as const).filter((name) => config[name] != null);
  if (extra) error([extra], LOGIN, `\`${login}\` and \`${extra}\` cannot be combined`);
  const { mechanism } = options;
  if (mechanism !== undefined && (mechanism === "OAUTHBEARER" ? !usesOAuth(config) : config.username == null)) {
    const needed = mechanism === "OAUTHBEARER" ? "`oauth2` or `token_provider`" : "`username` and `password`";
    error([side === "input" ? "consumer_options" : "producer_options"], LOGIN, `SASL ${mechanism} requires ${needed}`);
  } else if (sasl && !login) error(["username"], LOGIN, "SASL authentication requires a `username`");
  if (config.username != null && config.password == null) error(["password"], LOGIN, "`username` needs a `password`");
  if (config.username == null && config.password != null) error(["username"], LOGIN, "`password` needs a `username`");
  if (login && !sasl) {
    const message = `\`security.protocol\` does not use SASL, so \`${login}\` would not be used`;
    error([login], LOGIN, message, 'set it to "sasl_ssl" or "sasl_plaintext"');
  }
  if (side === "output" && config.transactional_id != null) {
    const rejectOption = (message: string, hint?: string): void =>
      error(["transactional_id"], TRANSACTION, message, hint);
    if (isTemplate(topic!)) rejectOption("a transactional output requires a constant `topic`");
    if (config.delayed_ack) rejectOption("a transaction waits for the brokers: `delayed_ack` cannot be set with it");
    if (!producer.options.idempotent) rejectOption("a transaction needs `acks` all and idempotence");
    if (context.routeInput && !readsConsumerGroup(context))
      rejectOption("a transaction commits the offsets of a Kafka consumer group", "use a kafka input with `group_id`");
    if ([...context.middlewares, ...(context.upstream?.middlewares ?? [])].includes("split"))
      rejectOption('"split" creates several messages with one offset', "move it to a separate route");
    for (const name of context.middlewares) {
      if (!REMOVING_MIDDLEWARES.has(name)) continue;
      const message = `"${name}" removes messages from a batch, so later messages could be written twice`;
      rejectOption(message, "move it to a separate route before or after this one");
    }
  }
  return diagnostics;
}

/** Whether the route's input has offsets that a transaction can commit. */
export function readsConsumerGroup({ routeInput }: CheckContext): boolean {
  if (routeInput?.redelivery !== "durable" || routeInput.positions !== "replayable") return false;
  return routeInput.originKeys?.every((key) => key.startsWith("mqb.src.kafka_")) === true;
}

function optionDiagnostics(field: string, problems: readonly OptionProblem[]): Diagnostic[] {
  return problems.map(({ index, level, message }) => ({
    level,
    path: [field, Math.max(0, index)],
    code: OPTION,
    message,
  }));
}
