import { API_VERSION, defineConnector, definePlugin, type Plugin } from "@mqb/sdk";
import { type Client, close, connect } from "./client.ts";
import { type AwsConfig, type Config, check, schema } from "./config.ts";
import { controlMetadata } from "./control.ts";
import { codeFor } from "./errors.ts";
import { sink } from "./sink.ts";
import { source } from "./source.ts";

export type { AwsConfig };

declare module "@mqb/sdk" {
  interface EndpointConfigs {
    aws: AwsConfig;
  }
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
    check,
    uri: {
      schemes: ["aws", "aws-sqs"],
      // Without a path the authority is a placeholder, as in aws://_?topic_arn=ARN.
      config: ({ body }) => (/^\/\/[^/]+\/./.test(body) ? { queue_url: `https:${body}` } : {}),
      uri: () => ({ scheme: "aws", body: "//_", params: [] }),
    },
    target: ({ queue_url, topic_arn }) =>
      [queue_url && `SQS queue ${queue_url}`, topic_arn && `SNS topic ${topic_arn}`].filter(Boolean).join(" and "),
    client: { connect, close },
    classify: codeFor,
    source,
    sink,
  }),
});
export default plugin;
