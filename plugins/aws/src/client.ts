import type { SNS } from "@aws-sdk/client-sns";
import type { QueueAttributeName, SQS } from "@aws-sdk/client-sqs";
import { type ConnectContext, errors } from "@mqb/sdk";
import { type Config, isTemplate } from "./config.ts";
import { codeFor } from "./errors.ts";

/** Longer than the longest long poll. */
const SOCKET_TIMEOUT_MS = 30_000;

export interface Client {
  readonly sqs: SQS | undefined;
  readonly sns: SNS | undefined;
  /** The queue's visibility timeout in seconds, if the credentials may read it. */
  readonly visibilityTimeout: number | undefined;
}

/** Creates the service clients and verifies that the queue and the topic exist. */
export async function connect(config: Config, { side, signal }: ConnectContext): Promise<Client> {
  process.env["AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED"] ??= "true";
  const { queue_url: queueUrl, topic_arn: topicArn } = config;
  let sqs: SQS | undefined;
  let sns: SNS | undefined;
  try {
    let visibilityTimeout: number | undefined;
    if (queueUrl) {
      const { SQS } = await import("@aws-sdk/client-sqs");
      sqs = new SQS(clientOptions(config, /[/.]sqs(?:-fips)?\.([a-z]+(?:-[a-z]+)+-\d+)\./.exec(queueUrl)?.[1]));
      if (!isTemplate(queueUrl)) visibilityTimeout = await sumAttributes(sqs, queueUrl, ["VisibilityTimeout"], signal);
    }
    if (topicArn && side === "output") {
      const { SNS } = await import("@aws-sdk/client-sns");
      sns = new SNS(clientOptions(config, topicArn.split(":")[3]));
      if (!isTemplate(topicArn))
        await sns.getTopicAttributes({ TopicArn: topicArn }, { abortSignal: signal }).catch(ignoreDenied);
    }
    return { sqs, sns, visibilityTimeout };
  } catch (cause) {
    close({ sqs, sns });
    if (!(cause instanceof Error) || cause.message !== "Region is missing") throw cause;
    throw errors.INVALID_CONFIG({ target: "aws" }, { cause, hint: "set region or AWS_REGION" });
  }
}

export function close({ sqs, sns }: Pick<Client, "sqs" | "sns">): void {
  sqs?.destroy();
  sns?.destroy();
}

/** Adds up numeric queue attributes. Returns `undefined` if the credentials may not read them. */
export async function sumAttributes(
  sqs: SQS,
  QueueUrl: string,
  AttributeNames: QueueAttributeName[],
  abortSignal?: AbortSignal,
): Promise<number | undefined> {
  const response = await sqs
    .getQueueAttributes({ QueueUrl, AttributeNames }, { ...(abortSignal && { abortSignal }) })
    .catch(ignoreDenied);
  return response && AttributeNames.reduce((sum, name) => sum + Number(response.Attributes?.[name] ?? 0), 0);
}

/** A policy that allows only sending or receiving is sufficient. */
function ignoreDenied(error: unknown): undefined {
  if (codeFor(error) !== "PERMISSION_DENIED") throw error;
}

function clientOptions(config: Config, regionOfDestination: string | undefined) {
  const { access_key: accessKeyId, secret_key: secretAccessKey, session_token: sessionToken } = config;
  const region = config.region ?? regionOfDestination;
  return {
    ...(region && { region }),
    ...(config.endpoint_url && { endpoint: config.endpoint_url }),
    ...(accessKeyId &&
      secretAccessKey && { credentials: { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) } }),
    requestHandler: { connectionTimeout: 10_000, socketTimeout: SOCKET_TIMEOUT_MS },
  };
}
