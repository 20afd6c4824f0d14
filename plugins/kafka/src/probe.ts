import { describeError, isMqbError, type ProbeContext, type ProbeResult } from "@mqb/core/plugin";
import { isTemplate, templateProbe } from "@mqb/sdk";
import type { KafkaClient } from "./client/client.ts";
import { usesOAuth } from "./client/oauth.ts";
import { createClient } from "./client/open.ts";
import { findTopic } from "./client/topic.ts";
import { matchTopics } from "./consumer/subscription.ts";
import { kafkaErrors } from "./errors.ts";
import { consumerOptions } from "./options/consumer.ts";
import { producerOptions } from "./options/producer.ts";
import { DEFAULT_PARTITIONS, isPattern, type KafkaConfig, topicsOf } from "./config.ts";

/** Connects, authenticates and inspects the topics, without joining a group or creating anything. */
export async function probeKafka(config: KafkaConfig, context: ProbeContext): Promise<ProbeResult[]> {
  const { side, signal } = context;
  const { options } =
    side === "input" ? consumerOptions(config.consumer_options) : producerOptions(config.producer_options);
  const limited = { ...options, connectTimeoutMs: Math.min(options.connectTimeoutMs, 5000) };
  let client: KafkaClient | undefined;
  const aborted = (): void => client?.close();
  signal.addEventListener("abort", aborted, { once: true });
  try {
    client = await createClient(config, limited, context);
    const broker = await client.anyBroker();
    const found: ProbeResult[] = [{ check: "reachable", ok: true, detail: `Kafka responds at ${broker.target}` }];
    if (config.username != null || usesOAuth(config))
      found.push({ check: "credentials", ok: true, detail: `${config.username ?? "the OAuth client"} is logged in` });
    for (const topic of topicsOf(config, context.route)) found.push(await probeTopic(client, topic, config, side));
    return found;
  } catch (error) {
    signal.throwIfAborted();
    const isLogin =
      isMqbError(error) &&
      [kafkaErrors.NOT_LOGGED_IN, kafkaErrors.TOKEN_DENIED].some(({ code }) => code === error.code);
    return [failing(isLogin ? "credentials" : "reachable", error)];
  } finally {
    signal.removeEventListener("abort", aborted);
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
    const without = leaders.filter((leader) => leader < 0).length;
    const detail = `topic ${topic} has ${leaders.length} partition${leaders.length === 1 ? "" : "s"}`;
    if (without === 0) return { check: "exists", ok: true, detail, identity };
    return { check: "exists", ok: false, detail: `${detail}, ${without} of them without a leader`, identity };
  } catch (error) {
    const isMissing = isMqbError(error) && error.code === kafkaErrors.NO_TOPIC.code;
    if (!isMissing || side === "input" || config.create_topic === false)
      return { ...failing("exists", error), identity };
    const detail = `topic ${topic} is created when the route starts, with ${config.partitions ?? DEFAULT_PARTITIONS} partitions`;
    return { check: "exists", ok: true, detail, identity };
  }
}

function failing(check: string, error: unknown): ProbeResult {
  const hint = isMqbError(error) ? error.hint : undefined;
  return { check, ok: false, detail: describeError(error), ...(hint === undefined ? {} : { hint }) };
}
