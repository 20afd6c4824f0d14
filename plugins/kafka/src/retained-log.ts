import { codeOf, isTemplate, type RetainedLog } from "@mqb/sdk";
import type { KafkaConfig } from "./config.ts";
import { kafkaErrors } from "./errors.ts";

/** Client properties that a consumer needs in order to connect like the producer. */
const CONNECTION_PROPERTY = /^(?:security\.|sasl\.|ssl\.|enable\.ssl\.)/;

export function retainedLog(config: KafkaConfig, suffix: string): RetainedLog | string {
  const { url, topic, username, password, oauth2, token_provider, tls, replication_factor } = config;
  if (typeof topic !== "string" || isTemplate(topic)) return "it writes to more than one topic";
  const shared = { url, topic: topic + suffix, username, password, oauth2, token_provider, tls };
  const properties = config.producer_options?.filter(([name]) => CONNECTION_PROPERTY.test(name));
  return {
    input: { ...shared, start_from: "earliest", consumer_options: properties },
    output: {
      ...shared,
      partitions: 1,
      replication_factor,
      create_topic: config.create_topic,
      producer_options: properties,
    },
    isMissing: (error) => codeOf(error) === kafkaErrors.NO_TOPIC.code,
  };
}
