import { configuredValue, DEAD_LETTER, describeError, isMqbError, kindOf, type Metadata } from "@mqb/sdk";
import { withoutCredentials } from "./credentials.ts";

const SOURCE_PREFIX = "mqb.src.";
/** Source metadata that is not a position: request credentials, sender marks and the subject. */
const NON_POSITION_KEYS = /^mqb\.src\.(?:http_|received\.|nats_subject$)/;

export interface Failure {
  readonly error: unknown;
  readonly attempts: number;
  readonly route: string;
  readonly path: string;
  readonly output: string;
  readonly time: number;
  readonly keepsCredentials: boolean;
  /** Masks secrets in the text of the error. */
  readonly redact: (text: string) => string;
}

/** The metadata that a dead letter gets. `undefined` removes a value left by an earlier failure. */
export function deadLetterMetadata(original: Metadata, failure: Failure): Record<string, string | undefined> {
  const position = positionOf(original).map(([name, value]) => `${name.slice(SOURCE_PREFIX.length)}=${value}`);
  const received = [...original.keys()].filter((key) => configuredValue(original, key) === undefined);
  return {
    ...(!failure.keepsCredentials && withoutCredentials(original)),
    [DEAD_LETTER.error]: failure.redact(failureText(failure.error)),
    [DEAD_LETTER.route]: failure.route,
    [DEAD_LETTER.time]: String(failure.time),
    [DEAD_LETTER.code]: rootCode(failure.error),
    [DEAD_LETTER.attempts]: String(failure.attempts),
    [DEAD_LETTER.position]: position.length > 0 ? position.join(" ") : undefined,
    [DEAD_LETTER.received]: received.length > 0 ? received.join(" ") : undefined,
    [DEAD_LETTER.path]: failure.path,
    [DEAD_LETTER.output]: failure.output,
  };
}

/** The metadata that identifies a message's position in its source. */
export function positionOf(metadata: Metadata): [string, string][] {
  return [...metadata].filter(([name]) => name.startsWith(SOURCE_PREFIX) && !NON_POSITION_KEYS.test(name));
}

/** The innermost code, because a wrapper such as "retries exhausted" does not distinguish causes. */
function rootCode(error: unknown): string | undefined {
  return isMqbError(error) ? (rootCode(error.cause) ?? error.code) : undefined;
}

/** Describes each error of the cause chain, with the prefix that mq-bridge uses for its kind. */
function failureText(error: unknown): string {
  if (!isMqbError(error)) return label(error) + describeError(error);
  const text = label(error) + error.message;
  const { cause } = error;
  if (isMqbError(cause)) return `${text}: ${failureText(cause)}`;
  if (cause === undefined) return text;
  const reason = describeError(cause);
  return error.message.includes(reason) ? text : `${text}: ${reason}`;
}

function label(error: unknown): string {
  const kind = kindOf(error, "retryable");
  return kind === "permanent" ? "non-retryable error: " : kind === "retryable" ? "retryable error: " : "";
}
