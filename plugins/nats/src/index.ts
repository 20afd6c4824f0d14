import { API_VERSION, defineConnector, definePlugin, errors } from "@mqb/sdk";
import { check } from "./check.ts";
import { client, type NatsClient } from "./client.ts";
import { type NatsConfig, type NatsOptions, natsSchema } from "./config.ts";
import { controlMetadata } from "./control.ts";
import { classify } from "./errors.ts";
import { probe } from "./probe.ts";
import { parseServers } from "./servers.ts";
import { sink } from "./sink.ts";
import { browser } from "./source/browser.ts";
import { coreSource } from "./source/core.ts";
import { streamSource } from "./source/jetstream.ts";

export type { NatsConfig, NatsOptions } from "./config.ts";
export { natsErrors } from "./errors.ts";

declare module "@mqb/sdk" {
  interface EndpointConfigs {
    nats: NatsOptions;
  }
}

const sourceFor = (config: NatsConfig) => (config.no_jetstream ? coreSource : streamSource);

export default definePlugin({
  name: "@mqb/nats",
  apiVersion: API_VERSION,
  controlMetadata,
  ...defineConnector<NatsConfig, NatsClient>({
    name: "nats",
    description: "NATS JetStream streams and core NATS subjects, with request/reply",
    schema: natsSchema,
    nameField: "subject",
    uri: { schemes: ["nats"], path: "subject" },
    target: ({ url, subject }) => `the NATS subject ${subject} at ${parseServers(url).list.join(",")}`,
    client,
    classify,
    check,
    probe,
    source: {
      capabilities: (config, context) => sourceFor(config).capabilities(config, context),
      hints: (config) => (config.subscriber_mode ? {} : { scaling: "shared" }),
      readOnly: ({ no_jetstream }) => !no_jetstream || "a core NATS message is never delivered again",
      open: (config, context, connect) =>
        (context.readOnly ? browser : sourceFor(config)).open(config, context, connect),
      resume(config, id) {
        if (id === undefined) return config;
        throw errors.INVALID_CONFIG(
          { target: "the nats input", reason: "it does not support --resume" },
          { hint: "omit --resume: the durable consumer stores the position on the server" },
        );
      },
    },
    sink,
  }),
});
