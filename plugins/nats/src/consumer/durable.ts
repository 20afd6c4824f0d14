import type { OpenContext } from "@mqb/core/plugin";
import type { ConsumerConfig, ConsumerInfo, JetStreamApi } from "../client/jetstream-api.ts";
import { ensureStream } from "../client/stream.ts";
import { errors } from "../errors.ts";
import { covers, durableName, hasWildcard } from "../names.ts";
import { DEFAULTS, type NatsConfig } from "../schema.ts";

/** A consumer of our own stays so long when nothing is asked of it: routes wait between reconnects. */
const IDLE_NANOS = 5 * 60_000 * 1_000_000;

export interface Place {
  readonly stream: string;
  readonly subject: string;
}

/**
 * Finds or creates the stream and the durable consumer. An existing consumer keeps its settings and position, and must
 * agree with the options that are set explicitly.
 */
export async function openDurable(
  api: JetStreamApi,
  config: NatsConfig,
  { stream, subject }: Place,
  { log, route }: Pick<OpenContext, "log" | "route">,
): Promise<ConsumerInfo> {
  const isNamed = config.durable != null;
  const consumer = config.durable ?? durableName(stream, subject);
  // An omitted subject defaults to the route name. A named consumer does not need one.
  const unchecked = isNamed && subject === route ? await api.stream(stream) : undefined;
  const { subjects } = (unchecked ?? (await ensureStream(api, config, { name: stream, subject }, log))).config;
  const found = await api.consumer(stream, consumer);
  if (!found) {
    if (unchecked) await ensureStream(api, config, { name: stream, subject }, log);
    return api.putConsumer(stream, { durable_name: consumer, ...newConsumer(config, subject) });
  }
  const { config: has } = found;
  const differs = (field: string, is: unknown, wanted: unknown): Error =>
    errors.CONSUMER({ stream, consumer, field, found: String(is), wanted: String(wanted) });
  if (has.deliver_subject) throw differs("deliver_subject", has.deliver_subject, "none");
  if (has.ack_policy !== "explicit") throw differs("ack_policy", has.ack_policy, "explicit");
  // Such a consumer delivers no payloads.
  if (has["headers_only"]) throw differs("headers_only", true, false);
  const filters = filtersOf(has) ?? (isNamed ? subjects : undefined) ?? [">"];
  const matches = isNamed ? unchecked || filters.every((one) => covers(subject, one)) : filters.join() === subject;
  if (!matches) throw differs("filter_subject", filters.join(", "), subject);
  if (config.deliver_policy != null && has.deliver_policy !== config.deliver_policy) {
    throw differs("deliver_policy", has.deliver_policy, config.deliver_policy);
  }
  // The server would stop before the last delivery, and the message would never be reported.
  const { max_deliver: most = -1 } = has;
  if (most > 0 && most < (config.max_deliveries ?? 0))
    throw differs("max_deliver", most, `at least ${config.max_deliveries} (max_deliveries)`);
  if (most > 0) {
    log.warn(
      `the consumer ${consumer} has max_deliver ${most}: after that many attempts a message is retried from memory, and is lost if the process ends; set it to -1`,
      { route },
    );
  }
  const wanted = config.prefetch_count;
  if (wanted == null || wanted === has.max_ack_pending) return found;
  if (isNamed) throw differs("max_ack_pending", has.max_ack_pending, `${wanted} (prefetch_count)`);
  return api.putConsumer(stream, { ...has, durable_name: consumer, max_ack_pending: wanted });
}

/** Whether a consumer can deliver messages of more than one subject. */
export function hasManySubjects(config: ConsumerConfig): boolean {
  const filters = filtersOf(config) ?? [">"];
  return filters.length > 1 || filters.some(hasWildcard);
}

function filtersOf({ filter_subject: one, filter_subjects: many }: ConsumerConfig): readonly string[] | undefined {
  return one ? [one] : many;
}

/** How far a consumer of our own has come, kept over reconnects. */
export interface Progress {
  name?: string;
  /** Where a new one begins; undefined = as the configuration says. */
  next?: number;
  /** The highest place in the stream that was given out. */
  highest: number;
  /** Places up to there that were not acknowledged: given back, or under way when a connection ended. */
  readonly owed: Set<number>;
}

export function noProgress(): Progress {
  return { highest: 0, owed: new Set() };
}

/** Says where a consumer has to begin that loses nothing of it. */
export function placeNext(progress: Progress): void {
  if (progress.highest === 0) return;
  let next = progress.highest + 1;
  for (const place of progress.owed) next = Math.min(next, place);
  progress.next = next;
}

/** A consumer that is gone after a while of silence: the one from before the reconnect, or a new one that goes on there. */
export async function openEphemeral(
  api: JetStreamApi,
  config: NatsConfig,
  { stream, subject }: Place,
  progress: Progress,
): Promise<ConsumerInfo> {
  const found = progress.name === undefined ? undefined : await api.consumer(stream, progress.name);
  if (found) return found;
  const from = progress.next;
  const place = from === undefined ? {} : { deliver_policy: "by_start_sequence", opt_start_seq: from };
  const made = await api.putConsumer(stream, {
    ...newConsumer(config, subject),
    ...place,
    inactive_threshold: IDLE_NANOS,
  });
  progress.name = made.name;
  // Messages that come between now and the first reconnect are not to be missed.
  if (from === undefined && config.deliver_policy === "new") progress.next = made.delivered.stream_seq + 1;
  return made;
}

function newConsumer(config: NatsConfig, subject: string): ConsumerConfig {
  return {
    deliver_policy: config.deliver_policy ?? "all",
    ack_policy: "explicit",
    filter_subject: subject,
    replay_policy: "instant",
    max_ack_pending: config.prefetch_count ?? DEFAULTS.prefetchCount,
  };
}
