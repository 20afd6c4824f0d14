import { API_VERSION, definePlugin } from "@mqb/core/plugin";
import { controlMetadata } from "./control.ts";
import { kafka } from "./endpoint.ts";
import type { KafkaOptions } from "./config.ts";
import { kafkaScheme } from "./uri.ts";

export { kafkaErrors } from "./errors.ts";
export type { KafkaConfig, KafkaOptions, KafkaToken, KafkaTokenProvider } from "./config.ts";

declare module "@mqb/core/plugin" {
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
