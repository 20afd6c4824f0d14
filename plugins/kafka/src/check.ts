import type { CheckContext, Diagnostic } from "@mqb/core/plugin";
import { checkTls } from "@mqb/net";
import { checkDestination, isTemplate } from "@mqb/sdk";
import { usesOAuth } from "./client/oauth.ts";
import { securityOf } from "./client/open.ts";
import { consumerOptions } from "./options/consumer.ts";
import type { OptionProblem } from "./options/option.ts";
import { producerOptions } from "./options/producer.ts";
import { isPattern, type KafkaConfig, topicsOf } from "./schema.ts";

const OPTION = "MQB_KAFKA_OPTION";
const ONE_TOPIC = "MQB_KAFKA_ONE_TOPIC";
const LOGIN = "MQB_KAFKA_LOGIN";
const TRANSACTION = "MQB_KAFKA_TRANSACTION_UNFIT";

/** Middlewares after which a batch holds fewer messages than it came with. A transaction commits no position past one that is missing. */
const TAKES_OUT: ReadonlySet<string> = new Set([
  "aggregate",
  "deduplication",
  "filter",
  "handler",
  "pack",
  "weak_join",
]);

/** What is wrong with a configuration of the right shape, and what in it does nothing. */
export function checkKafka(config: KafkaConfig, context: CheckContext): Diagnostic[] {
  const { side, route } = context;
  const found: Diagnostic[] = [];
  const error = (path: Diagnostic["path"], code: string, message: string, hint?: string): void => {
    found.push({ level: "error", path, code, message, ...(hint === undefined ? {} : { hint }) });
  };
  const producer = producerOptions(config.producer_options);
  const consumer = consumerOptions(config.consumer_options);
  found.push(...optionFindings("producer_options", producer.problems));
  found.push(...optionFindings("consumer_options", consumer.problems));
  found.push(...checkTls(config.tls ?? undefined, ["tls"], "client"));

  const [topic, ...more] = topicsOf(config, route);
  if (side === "output" && (more.length > 0 || isPattern(topic!)))
    error(["topic"], ONE_TOPIC, "an output writes to one topic");
  for (const name of [topic!, ...more]) found.push(...checkDestination(name, "topic", side));
  const options = side === "input" ? consumer.options : producer.options;
  const { sasl } = securityOf(config, options);
  const [login, extra] = (["username", "oauth2", "token_provider"] as const).filter((name) => config[name] != null);
  if (extra) error([extra], LOGIN, `\`${login}\` and \`${extra}\` cannot be combined`);
  const { mechanism } = options;
  if (mechanism !== undefined && (mechanism === "OAUTHBEARER" ? !usesOAuth(config) : config.username == null)) {
    const needed = mechanism === "OAUTHBEARER" ? "`oauth2` or `token_provider`" : "`username` and `password`";
    error([side === "input" ? "consumer_options" : "producer_options"], LOGIN, `SASL ${mechanism} requires ${needed}`);
  } else if (sasl && !login) error(["username"], LOGIN, "the login by SASL needs a `username`");
  if (config.username != null && config.password == null) error(["password"], LOGIN, "`username` needs a `password`");
  if (config.username == null && config.password != null) error(["username"], LOGIN, "`password` needs a `username`");
  if (login && !sasl) {
    const message = `\`security.protocol\` has no login, so that \`${login}\` would not be used`;
    error([login], LOGIN, message, 'say "sasl_ssl" or "sasl_plaintext"');
  }
  if (side === "output" && config.transactional_id != null) {
    const refuse = (message: string, hint?: string): void => error(["transactional_id"], TRANSACTION, message, hint);
    if (isTemplate(topic!)) refuse("a transactional output requires a constant `topic`");
    if (config.delayed_ack) refuse("a transaction waits for the brokers: `delayed_ack` cannot be set with it");
    if (!producer.options.idempotent) refuse("a transaction needs `acks` all and idempotence");
    for (const name of context.middlewares) {
      if (!TAKES_OUT.has(name)) continue;
      const message = `"${name}" takes messages out of their batch, and what stands behind one could be written twice`;
      refuse(message, "let a route of its own do that, before or behind this one");
    }
  }
  return found;
}

function optionFindings(field: string, problems: readonly OptionProblem[]): Diagnostic[] {
  return problems.map(({ index, level, message }) => ({
    level,
    path: [field, Math.max(0, index)],
    code: OPTION,
    message,
  }));
}
