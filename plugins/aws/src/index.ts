import {
  API_VERSION,
  codeOf,
  type ControlKey,
  defineConnector,
  definePlugin,
  errors,
  hasTokens,
  type Plugin,
} from "@mqb/sdk";
import { addressOf, type ConsumingQueue } from "@mqb/sdk/commands";
import { type Client, close, connect } from "./client.ts";
import { type AwsConfig, type Config, check, MAX_IN_FLIGHT, schema } from "./config.ts";
import { copy, examples } from "./copy.ts";
import { codeFor } from "./errors.ts";
import { sink } from "./sink.ts";
import { source, backlog } from "./source.ts";
import { configOfUri } from "./uri.ts";

/** The metadata that the endpoint or the service interprets. */
const controlMetadata: readonly ControlKey[] = [
  {
    key: "aws_binary_encoded",
    effect: "makes an input decode the body from Base64; as metadata it is packed",
    enabledBy: "binary_payload_mode: true",
    hostileValue: "true",
  },
  { key: "mqb.sqs.attribute_types", effect: "restores the data types of attributes", hostileValue: "n=Number.%00" },
  {
    key: "mqb.sqs.message_group_id",
    effect: "sets the group in a FIFO queue, unless message_group_id is set",
    hostileValue: "not a valid id",
  },
  {
    key: "mqb.src.sqs_trace_header",
    effect: "sets the X-Ray trace header",
    enabledBy: "an aws input",
    hostileValue: "hostile",
  },
  {
    key: "mqb.packed_metadata",
    effect: "is unpacked into metadata, except for keys that the input sets itself",
    hostileValue: '[["mqb.src.forged","true"],["mqb.change.operation","truncate"]]',
  },
];

export type { AwsConfig };

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    aws: AwsConfig;
  }
}

function deadLetterStore(config: Config): ConsumingQueue | string {
  const { queue_url, region, endpoint_url, proxy, access_key, secret_key, session_token } = config;
  if (queue_url == null || hasTokens(queue_url)) return "it does not write to one queue";
  if (queue_url.endsWith(".fifo"))
    return "a FIFO queue withholds the rest of a group until its first messages are deleted";
  const connection = { queue_url, region, endpoint_url, proxy, access_key, secret_key, session_token };
  const input = { ...connection, unwrap_sns: false, peek_limit: MAX_IN_FLIGHT };
  return {
    peek: { ...input, peek: true },
    take: { ...input, selective: true },
    effect: "the messages of the queue are hidden meanwhile, and their receive count grows",
    isMissing: (error) => codeOf(error) === errors.NOT_FOUND.code,
  };
}

/** The `aws` endpoint. */
const plugin: Plugin = definePlugin({
  name: "@mqb/aws",
  apiVersion: API_VERSION,
  controlMetadata,
  ...defineConnector<Config, Client>({
    name: "aws",
    description: "Amazon SQS queues and Amazon SNS topics",
    schema,
    label: ({ queue_url, topic_arn }) =>
      queue_url ? `sqs://${queue_url.split("/").at(-1)}` : `sns://${topic_arn?.split(":").at(-1)}`,
    messaging: ({ queue_url, topic_arn }) =>
      queue_url
        ? { system: "aws_sqs", destination: addressOf(queue_url).path.split("/").at(-1) }
        : { system: "aws.sns", destination: topic_arn?.split(":").at(-1) },
    check,
    commands: {
      identity: ({ queue_url, topic_arn }) => ({ ...addressOf(queue_url ?? "", 80, 443), topic_arn }),
      copy,
      examples,
      deadLetterStore,
    },
    uri: {
      schemes: ["aws", "aws-sqs", "sqs", "sns", "arn"],
      config: configOfUri,
    },
    target: ({ queue_url, topic_arn }) =>
      [queue_url && `SQS queue ${queue_url}`, topic_arn && `SNS topic ${topic_arn}`].filter(Boolean).join(" and "),
    client: { connect, close },
    classify: codeFor,
    backlog,
    // A queue keeps its own position.
    source: { ...source, resume: (written) => written },
    sink,
  }),
});
export default plugin;
