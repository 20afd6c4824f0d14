import { API_VERSION, definePlugin } from "@mqb/sdk";
import type { KafkaOptions } from "./config.ts";
import { controlMetadata } from "./control.ts";
import { kafka } from "./endpoint.ts";
import { kafkaScheme } from "./uri.ts";

export type { KafkaConfig, KafkaOptions, KafkaToken, KafkaTokenProvider } from "./config.ts";
export { kafkaErrors } from "./errors.ts";

declare module "@mqb/sdk" {
  interface EndpointConfigs {
    readonly kafka: KafkaOptions;
  }
}

export default definePlugin({
  name: "@mqb/kafka",
  apiVersion: API_VERSION,
  controlMetadata,
  endpoints: { kafka },
  schemes: { kafka: kafkaScheme },
});
