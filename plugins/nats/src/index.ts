import { API_VERSION, type ControlKey, defineConnector, definePlugin } from "@mqb/sdk";
import { check } from "./check.ts";
import { client, type NatsClient } from "./client.ts";
import { type NatsConfig, type NatsOptions, natsSchema } from "./config.ts";
import { copy, examples, traits } from "./copy.ts";
import { deadLetterStore } from "./dead-letters.ts";
import { classify } from "./errors.ts";
import { identity, restartWarning } from "./identity.ts";
import { probe } from "./probe.ts";
import { parseServers } from "./servers.ts";
import { sink } from "./sink.ts";
import { backlog } from "./source/backlog.ts";
import { source } from "./source/source.ts";
import { ALL_SUBJECTS } from "./subjects.ts";

/** The metadata that the endpoint or the server interprets. */
const controlMetadata: readonly ControlKey[] = [
  {
    key: "Nats-Msg-Id",
    effect: "the stream discards a message whose id it has seen",
    enabledBy: "deduplicate: true",
    hostileValue: "hostile",
  },
  {
    key: "Nats-Rollup",
    effect: "none: it is packed, because the stream would purge its messages",
    hostileValue: "all",
  },
  {
    key: "Nats-Expected-Stream",
    effect: "none: it is packed, because the stream would reject the message",
    hostileValue: "hostile",
  },
  { key: "Nats-TTL", effect: "none: it is packed, because the stream would expire the message", hostileValue: "1s" },
  { key: "Nats-*", effect: "none: it is packed, like every header that the server reserves", hostileValue: "1" },
  {
    key: "KV-Operation",
    effect: "deletes a key of a key-value bucket, if the payload is empty",
    enabledBy: "a wildcard subject that starts with $KV.",
    hostileValue: "PURGE",
  },
  {
    key: "mqb.nats.subject",
    effect: "selects a subject that matches the wildcard",
    enabledBy: "a wildcard subject",
    hostileValue: "$JS.API.STREAM.PURGE.hostile",
  },
  {
    key: "mqb.nats.headers",
    effect: "restores repeated and binary headers that are also in the metadata",
    hostileValue: '[["Nats-Rollup",["all"]]]',
  },
  { key: "mq_bridge.message_id", effect: "sets the message id", hostileValue: "0123456789abcdef0123456789abcdef" },
  {
    key: "mqb.packed_metadata",
    effect: "is unpacked into metadata, except for keys that the input sets itself",
    hostileValue: '[["mqb.src.forged","true"],["mqb.change.operation","truncate"]]',
  },
  {
    key: "reply_to",
    effect: "selects the subject of the reply, other than a system subject",
    enabledBy: "a route that replies",
    hostileValue: "hostile",
  },
];

export type { NatsConfig, NatsOptions } from "./config.ts";
export { natsErrors } from "./errors.ts";

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    nats: NatsOptions;
  }
}

export default definePlugin({
  name: "@mqb/nats",
  apiVersion: API_VERSION,
  controlMetadata,
  ...defineConnector<NatsConfig, NatsClient>({
    name: "nats",
    description: "NATS JetStream streams and core NATS subjects, with request/reply",
    schema: natsSchema,
    nameField: "subject",
    messaging: ({ subject, durable }) => ({ destination: subject, group: durable }),
    uri: { schemes: ["nats"], path: "subject" },
    target({ url, domain, subject, stream }) {
      const name = subject === ALL_SUBJECTS && stream != null ? `stream ${stream}` : `subject ${subject}`;
      const inDomain = domain == null ? "" : ` in the domain ${domain}`;
      return `the NATS ${name}${inDomain} at ${parseServers(url).list.join(",")}`;
    },
    client,
    classify,
    check,
    backlog,
    commands: {
      identity,
      restartWarning,
      probe,
      copy,
      traits,
      examples,
      deadLetterStore,
    },
    source,
    sink,
  }),
});
