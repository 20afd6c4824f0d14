import { proxySchema } from "@mqb/net";
import {
  type CheckContext,
  type Diagnostic,
  Diagnostics,
  field,
  hasTokens,
  headersField,
  integer,
  messageField,
} from "@mqb/sdk";
import * as z from "zod";

/** What works on a queue that cannot return messages unchanged. The file must be new, because `file:` appends. */
export const VIA_FILE_HINT =
  "drain the queue into a new file, such as file:saved.jsonl, and copy the messages from there";

/** The maximum number of messages in one request. */
export const MAX_ENTRIES = 10;
/** SQS allows about 120,000 per queue. */
export const MAX_IN_FLIGHT = 100_000;
const MAX_VISIBILITY_SECONDS = 43_200;

export const schema = z
  .strictObject({
    queue_url: z
      .string()
      .nullish()
      .meta({
        description:
          "The URL or name of the SQS queue; required for an input. In an output the name in a URL may be a template.",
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
    peek: field(z.boolean(), false, {
      description:
        "Read without deleting, in a drain. It raises the receive counts, so a queue with a redrive policy is rejected, and so is a FIFO queue.",
      "x-mqb-side": "input",
    }),
    selective: field(z.boolean(), false, {
      description:
        "In a drain: delete the delivered messages, and hide rejected ones as `peek` does, so that they stay in the queue. See `unmatched` of the filter.",
      "x-mqb-side": "input",
    }),
    peek_limit: field(integer(1, MAX_IN_FLIGHT), 10_000, {
      description: "The most messages that `peek` hides at a time. Reading more is an error.",
      "x-mqb-side": "input",
    }),
    unwrap_sns: z
      .union([z.boolean(), z.literal("auto")])
      .nullish()
      .meta({
        description:
          "`true`: deliver the message and attributes inside an SNS notification, like raw message delivery. `false`: keep the envelope. `auto`: unwrap only a body that has exactly the fields of a notification, keep its subject as the metadata `sns_subject`, and warn once. Default: keep it and warn once; `auto` in a copy or a short route, unless messages go unchanged to SQS, SNS or a file of envelopes.",
        "x-mqb-side": "input",
      }),
    binary_payload_mode: field(z.boolean(), false, {
      description: "Send payloads as Base64 with the attribute `aws_binary_encoded`. An input always decodes them.",
    }),
    headers: headersField("Message attributes"),
    delay_seconds: messageField("Seconds, at most 900, for which a standard queue hides the message."),
    subject: messageField("The subject of an SNS message."),
    message_group_id: z.string().min(1).nullish().meta({
      description: "The message group, or a template. Default for FIFO: the group of an SQS input, else `default`.",
      "x-mqb-side": "output",
      "x-mqb-template": "required",
    }),
    message_deduplication_id: z.string().min(1).nullish().meta({
      description: "FIFO only: a template for the deduplication id. Default: a hash of the message id and content.",
      "x-mqb-field-name": true,
      "x-mqb-side": "output",
      "x-mqb-template": "required",
    }),
  })
  .meta({
    "x-mqb-examples": [{ queue_url: "https://sqs.eu-central-1.amazonaws.com/123456789012/orders" }],
    "x-mqb-groups": {
      common: "queue_url topic_arn region",
      "FIFO target": "message_group_id message_deduplication_id",
    },
    "x-mqb-source": { identifiedBy: ["queue_url"] },
  });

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
  if (queue_url && nameProblem(queue_url) && !isValid(queue_url, QUEUE_URL))
    report.error("queue_url", "invalid queue URL", queueHint);
  if (topic_arn && !isValid(topic_arn, TOPIC_ARN))
    report.error("topic_arn", "invalid topic ARN", "use arn:aws:sns:REGION:ACCOUNT:NAME");
  if (endpoint_url && !(/^https?:\/\//.test(endpoint_url) && URL.canParse(endpoint_url)))
    report.error("endpoint_url", "invalid endpoint URL", "use http://host:port or https://host:port");
  if (!access_key !== !secret_key || (config.session_token && !access_key)) {
    const hint = "set both, or remove the credentials to use the AWS SDK's credential chain";
    report.error(access_key ? "secret_key" : "access_key", "access_key and secret_key are required together", hint);
  }
  if (side === "input" && (config.peek || config.selective) && queue_url?.endsWith(".fifo")) {
    const message =
      "a FIFO queue cannot be peeked: it withholds the rest of a group until the first messages are deleted";
    report.error(config.peek ? "peek" : "selective", message, VIA_FILE_HINT);
  }
  checkMessageOptions(config, report);
  return report.all;
}

function checkMessageOptions(config: Config, report: Diagnostics): void {
  const { queue_url, topic_arn } = config;
  if (config.message_deduplication_id && !hasTokens(config.message_deduplication_id)) {
    const message = "a constant deduplication id would discard every message but the first";
    report.error("message_deduplication_id", message, "use a template such as ${payload:id}");
  }
  const names = [queue_url, topic_arn].filter((name) => typeof name === "string");
  if (config.message_deduplication_id && !names.some(mayBeFifo))
    report.noEffect("message_deduplication_id", "only FIFO queues and topics deduplicate", "remove it");
  if (config.delay_seconds != null && (!queue_url || queue_url.endsWith(".fifo")))
    report.error("delay_seconds", "only a standard queue delays single messages", "set DelaySeconds on the queue");
  if (config.subject != null && !topic_arn) report.error("subject", "only SNS messages have a subject", "remove it");
}

export function mayBeFifo(destination: string): boolean {
  return destination.endsWith(".fifo") || destination.endsWith("}");
}
