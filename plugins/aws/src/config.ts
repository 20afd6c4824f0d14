import { proxySchema } from "@mqb/net/http-client";
import { type CheckContext, type Diagnostic, Diagnostics, field, hasTokens, integer } from "@mqb/sdk";
import * as z from "zod";

/** The maximum number of messages in one request. */
export const MAX_ENTRIES = 10;
const MAX_VISIBILITY_SECONDS = 43_200;

export const schema = z
  .strictObject({
    queue_url: z
      .string()
      .nullish()
      .meta({
        description: "The URL of the SQS queue; required for an input. In an output the queue name may be a template.",
        examples: ["https://sqs.eu-central-1.amazonaws.com/123456789012/orders"],
        "x-mqb-template": "required",
      }),
    topic_arn: z.string().nullish().meta({
      description: "The ARN of the SNS topic; its name may be a template. With `queue_url`, each message goes to both.",
      "x-mqb-side": "output",
      "x-mqb-template": "required",
    }),
    region: z.string().min(1).nullish().meta({
      description: "The AWS region. Default: from `queue_url` or `topic_arn`, else from the environment or profile.",
    }),
    endpoint_url: z.string().nullish().meta({ description: "The URL of a compatible server, such as ElasticMQ." }),
    proxy: proxySchema,
    access_key: z.string().nullish().meta({
      description: "The access key id. Default: the AWS SDK's credential chain (environment, profile or role).",
      secret: true,
    }),
    secret_key: z.string().nullish().meta({ description: "The secret access key.", secret: true }),
    session_token: z.string().nullish().meta({ description: "The token of temporary credentials.", secret: true }),
    max_messages: field(z.int(), MAX_ENTRIES, {
      description: "Messages per receive request, clamped to the range 1 to 10. A batch can span several requests.",
      "x-mqb-side": "input",
    }),
    wait_time_seconds: field(z.int(), 20, {
      description: "The duration of a long poll, clamped to the range 0 to 20. A drain waits at most one second.",
      "x-mqb-side": "input",
    }),
    visibility_timeout_seconds: integer(1, MAX_VISIBILITY_SECONDS).nullish().meta({
      description:
        "How long messages stay hidden after a crash; extended while they are in flight. Default: that of the queue, at least 5.",
      "x-mqb-side": "input",
    }),
    binary_payload_mode: field(z.boolean(), false, {
      description: "Send payloads as Base64 with the attribute `aws_binary_encoded`. An input always decodes them.",
    }),
    message_group_id: z.string().min(1).nullish().meta({
      description: "The message group, or a template. Default for FIFO: the group of an SQS input, else `default`.",
      "x-mqb-side": "output",
      "x-mqb-template": "required",
    }),
    message_deduplication_id: z.string().min(1).nullish().meta({
      description: "FIFO only: a template for the deduplication id. Default: a hash of the message id and content.",
      "x-mqb-side": "output",
      "x-mqb-template": "required",
    }),
  })
  .meta({ "x-mqb-source": { identifiedBy: ["queue_url"] } });

/** The configuration of the `aws` endpoint. */
export type AwsConfig = z.input<typeof schema>;
export type Config = z.output<typeof schema>;

/** The first group is constant, so that a template cannot select another host or account. */
export const QUEUE_URL = /^(https?:\/\/[^\s/?#@$]+\/(?:[\w.-]+\/)*)([^/]+|\$\{.+)$/;
export const TOPIC_ARN = /^(arn:[\w-]+:sns:[\w-]+:\w+:)(.+)$/;

/** Returns why a queue or topic name is invalid. */
export function nameProblem(name: string): string | undefined {
  return /^[\w-]{1,256}(\.fifo)?$/.test(name) ? undefined : "a name consists of letters, digits, - and _";
}

export function check(config: Config, { side }: CheckContext): Diagnostic[] {
  const report = new Diagnostics();
  const isValid = (text: string, pattern: RegExp): boolean => {
    const name = pattern.exec(text)?.[2];
    return name !== undefined && ((side === "output" && hasTokens(name)) || !nameProblem(name));
  };
  const { queue_url, topic_arn, endpoint_url, access_key, secret_key } = config;
  const queueHint = "set queue_url to https://sqs.REGION.amazonaws.com/ACCOUNT/NAME";
  if (!queue_url && side === "input")
    report.error(
      "queue_url",
      "an aws input requires queue_url",
      `${queueHint}; to read an SNS topic, subscribe a queue`,
    );
  else if (!queue_url && !topic_arn)
    report.error("queue_url", "an aws output requires queue_url or topic_arn", queueHint);
  if (queue_url && !isValid(queue_url, QUEUE_URL)) report.error("queue_url", "invalid queue URL", queueHint);
  if (topic_arn && !isValid(topic_arn, TOPIC_ARN))
    report.error("topic_arn", "invalid topic ARN", "use arn:aws:sns:REGION:ACCOUNT:NAME");
  if (endpoint_url && !(/^https?:\/\//.test(endpoint_url) && URL.canParse(endpoint_url)))
    report.error("endpoint_url", "invalid endpoint URL", "use http://host:port or https://host:port");
  if (!access_key !== !secret_key || (config.session_token && !access_key)) {
    const hint = "set both, or remove the credentials to use the AWS SDK's credential chain";
    report.error(access_key ? "secret_key" : "access_key", "access_key and secret_key are required together", hint);
  }
  if (config.message_deduplication_id && !hasTokens(config.message_deduplication_id)) {
    const message = "a constant deduplication id would discard every message but the first";
    report.error("message_deduplication_id", message, "use a template such as ${payload:id}");
  }
  const names = [queue_url, topic_arn].filter((name) => typeof name === "string");
  if (config.message_deduplication_id && !names.some(mayBeFifo))
    report.noEffect("message_deduplication_id", "only FIFO queues and topics deduplicate", "remove it");
  return report.all;
}

export function mayBeFifo(destination: string): boolean {
  return destination.endsWith(".fifo") || destination.endsWith("}");
}
