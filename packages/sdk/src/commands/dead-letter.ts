import type { WrappedEndpoint } from "@mqb/core/plugin";
import { optionsDigest } from "@mqb/core/unstable";

export { DEAD_LETTER, fromLetterRecord, toLetterRecord } from "@mqb/core/plugin";

/**
 * Identifies an output wherever it is in the route, as `ENDPOINT-MIDDLEWARES`: one hash for the endpoint's options, and
 * one for those of the middlewares. Options may contain a password, so this is a slow password hash: cache the result.
 */
export function outputDigest(route: string, { type, config, middlewares }: WrappedEndpoint): string {
  const steps = middlewares.map((one) => [one.name, one.config]);
  return `${optionsDigest(route, [type, config])}-${optionsDigest(route, steps)}`;
}

/** How to read and append to the file, topic or table of an output. See `EndpointCommands.deadLetterStore`. */
export interface RetainedLog {
  /** The options of a source of the same type that reads from the oldest message, and whose acks store and remove nothing. */
  readonly input: Readonly<Record<string, unknown>>;
  /** The options of a sink of the same type that appends with confirmation. */
  readonly output: Readonly<Record<string, unknown>>;
  /** Whether an error from the source means that the log has not been created yet. */
  readonly isMissing?: (error: unknown) => boolean;
  /** It stores neither ids nor metadata, so it can hold only the results of `toLetterRecord`. */
  readonly payloadOnly?: boolean;
  /** Only its sink creates it, and its messages never expire. An empty log has then lost its contents. Default: false. */
  readonly isPermanent?: boolean;
}

/**
 * How to read a queue that cannot be browsed without receiving. Both sources must fail to open if a receive counts toward a
 * limit at which the broker removes the message. See `EndpointCommands.deadLetterStore`.
 */
export interface ConsumingQueue extends Pick<RetainedLog, "isMissing"> {
  /** The options of a source of the same type that delivers each message once, and leaves all in the queue. */
  readonly peek: Readonly<Record<string, unknown>>;
  /** Like `peek`, but an ack removes the message. A rejected one stays. */
  readonly take: Readonly<Record<string, unknown>>;
  /** The side effect of reading, such as `their receive count grows`. */
  readonly effect: string;
}
