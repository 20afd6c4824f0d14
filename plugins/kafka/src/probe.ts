import { isMqbError, isTemplate, onAbort } from "@mqb/sdk";
import { failedProbe, type ProbeContext, type ProbeResult, templateProbe } from "@mqb/sdk/commands";
import type { KafkaClient } from "./client/client.ts";
import { usesOAuth } from "./client/oauth.ts";
import { createClient } from "./client/open.ts";
import { findTopic } from "./client/topic.ts";
import { DEFAULT_PARTITIONS, isPattern, type KafkaConfig, topicsOf } from "./config.ts";
import { kafkaErrors } from "./errors.ts";
import { consumerOptions } from "./options/consumer.ts";
import { producerOptions } from "./options/producer.ts";
import { matchTopics } from "./source/subscription.ts";

/** Connects, authenticates and inspects the topics, without joining a group or creating anything. */
export async function probeKafka(config: KafkaConfig, context: ProbeContext): Promise<ProbeResult[]> {
  const { side, signal } = context;
  const { options } =
    side === "input" ? consumerOptions(config.consumer_options) : producerOptions(config.producer_options);
  const limited = { ...options, connectTimeoutMs: Math.min(options.connectTimeoutMs, 5000) };
  let client: KafkaClient | undefined;
  const removeListener = onAbort(signal, () => client?.close());
  try {
    client = await createClient(config, limited, context);
    const broker = await client.anyBroker();
    const results: ProbeResult[] = [{ check: "reachable", ok: true, detail: `Kafka responds at ${broker.target}` }];
    if (config.username != null || usesOAuth(config))
      results.push({ check: "credentials", ok: true, detail: `${config.username ?? "the OAuth client"} is logged in` });
    for (const topic of topicsOf(config, context.route)) results.push(await probeTopic(client, topic, config, side));
    return results;
  } catch (error) {
    signal.throwIfAborted();
    const isAuthFailure =
      isMqbError(error) && [kafkaErrors.AUTH_FAILED, kafkaErrors.TOKEN_DENIED].some(({ code }) => code === error.code);
    return [failedProbe(isAuthFailure ? "credentials" : "reachable", error)];
  } finally {
    removeListener();
    client?.close();
  }
}

async function probeTopic(
  client: KafkaClient,
  topic: string,
  config: KafkaConfig,
  side: "input" | "output",
): Promise<ProbeResult> {
  if (isTemplate(topic)) return templateProbe("topic");
  if (isPattern(topic)) {
    const { size } = await matchTopics(client, [topic]);
    return { check: "exists", ok: size > 0, detail: `${topic} matches ${size} topic${size === 1 ? "" : "s"}` };
  }
  const identity = `kafka ${client.target} ${topic}`;
  try {
    const { leaders } = await findTopic(client, topic, side);
    const leaderless = leaders.filter((leader) => leader < 0).length;
    const detail = `topic ${topic} has ${leaders.length} partition${leaders.length === 1 ? "" : "s"}`;
    if (leaderless === 0) return { check: "exists", ok: true, detail, identity };
    return { check: "exists", ok: false, detail: `${detail}, ${leaderless} of them without a leader`, identity };
  } catch (error) {
    const isMissing = isMqbError(error) && error.code === kafkaErrors.NO_TOPIC.code;
    if (!isMissing || side === "input" || config.create_topic === false)
      return { ...failedProbe("exists", error), identity };
    const partitions = config.partitions ?? (config.copy_topic_config ? "the source's" : DEFAULT_PARTITIONS);
    const detail = `topic ${topic} is created when the route starts, with ${partitions} partitions`;
    return { check: "exists", ok: true, detail, identity };
  }
}
