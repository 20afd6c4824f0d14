import { type EndpointUri, errors, percentDecode } from "@mqb/sdk";
import type { RawConfig } from "@mqb/sdk/commands";

/** Emulators serve plain HTTP. */
const LOCAL_HOST = /^\/\/(?:localhost|127\.0\.0\.1|[\w.-]+\.localstack\.cloud):\d+\//;

/**
 * Accepts a queue URL with another scheme, `sqs://NAME`, and the ARN of a queue or topic, alone or after the scheme. Without a
 * path, the authority of `aws://` is a placeholder, as in `aws://_?topic_arn=ARN`.
 */
export function configOfUri({ scheme, body }: EndpointUri): RawConfig {
  const text = scheme === "arn" ? `arn:${body}` : body.replace(/^\/\//, "");
  if (text.startsWith("arn:")) return configOfArn(text);
  if (scheme === "sns" && text !== "") throw invalid("a topic is addressed by its ARN");
  if (/^\/\/[^/]+\/./.test(body))
    return { queue_url: `${scheme === "sqs" && LOCAL_HOST.test(body) ? "http" : "https"}:${body}` };
  return scheme === "sqs" && text !== "" ? { queue_url: percentDecode(text.replace(/\/$/, "")) } : {};
}

function configOfArn(arn: string): RawConfig {
  const [, partition, service, region, account, name] = /^arn:([\w-]+):(sqs|sns):([\w-]+):(\w+):(.+)$/.exec(arn) ?? [];
  if (service === undefined) throw invalid("expected the ARN of an SQS queue or an SNS topic");
  if (service === "sns") return { topic_arn: arn };
  return { queue_url: `https://sqs.${region}.amazonaws.com${partition === "aws-cn" ? ".cn" : ""}/${account}/${name}` };
}

function invalid(reason: string): Error {
  const hint = "write arn:aws:sns:REGION:ACCOUNT:NAME for a topic, or sqs://NAME for a queue";
  return errors.INVALID_URL({ target: "aws", reason }, { hint });
}
