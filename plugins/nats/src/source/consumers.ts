import { type ConnectorContext, errors, logStart, provision } from "@mqb/sdk";
import { isRoutePosition } from "@mqb/sdk/commands";
import type { AckPolicy, ConsumerConfig, ConsumerInfo, DeliverPolicy, NatsError, StreamInfo } from "nats";
import type { NatsClient } from "../client.ts";
import { DEFAULTS, type NatsConfig, required } from "../config.ts";
import { API_CODES, apiCode } from "../errors.ts";
import type { Streams } from "../streams.ts";
import { ALL_SUBJECTS, covers, durableName, hasWildcard } from "../subjects.ts";
import { StoredMessages } from "./stored.ts";

type Context = ConnectorContext<NatsConfig, NatsClient>;

/** An ephemeral consumer must outlast the delay between reconnects. */
const INACTIVE_THRESHOLD_NANOS = 5 * 60 * 1e9;

/** A durable consumer, and the state of its stream just before it was looked up. */
export interface Durable {
  readonly consumer: ConsumerInfo;
  /** `undefined` if the user may not inspect it. */
  readonly stream: StreamInfo | undefined;
  readonly isNew: boolean;
}

/**
 * Finds or creates the stream and the durable consumer. An existing consumer keeps its settings and position, and must
 * agree with the options that are set explicitly.
 */
export async function openDurable(streams: Streams, context: Context): Promise<Durable> {
  const { config } = context;
  const [stream, subject] = [required(config, "stream"), required(config, "subject")];
  const name = config.durable ?? durableName(stream, subject);
  const needsSubject = !isSubjectOptional(context);
  const info = await streams.provisionIfAllowed(stream, context);
  if (info && needsSubject) streams.requireOverlap(info);
  const found = await streams.findConsumer(stream, name);
  const consumer = await provision(context, {
    name: `the consumer ${name}`,
    isPosition: true,
    find: async () => found,
    async create() {
      if (info && !needsSubject) streams.requireOverlap(info);
      return addConsumer(streams, context, { ...(await newConsumer(streams, context, info)), durable_name: name });
    },
  });
  logConsumerStart(context, name, found);
  return { consumer: found ? await adopt(streams, context, found, info) : consumer, stream: info, isNew: !found };
}

/** An omitted subject defaults to the route name. A named consumer that exists does not need one. */
function isSubjectOptional({ config, route }: Context): boolean {
  return config.durable != null && config.subject === route;
}

/**
 * Verifies that an existing consumer agrees with the configuration.
 * @param info `undefined` if the user may not inspect the stream.
 */
async function adopt(
  streams: Streams,
  context: Context,
  found: ConsumerInfo,
  info: StreamInfo | undefined,
): Promise<ConsumerInfo> {
  const { config, log, target } = context;
  const { name, stream_name: stream, config: existing } = found;
  const subject = required(config, "subject");
  const isNamed = config.durable != null;
  const mismatch = (field: string, actual: unknown, expected: unknown): Error =>
    errors.INVALID_CONFIG(
      { target, reason: `the consumer ${name} exists with ${field} ${String(actual)} instead of ${String(expected)}` },
      { hint: "change the configuration to match, or delete the consumer, which resets its position" },
    );
  if (existing.deliver_subject) throw mismatch("deliver_subject", existing.deliver_subject, "none");
  if ((existing.ack_policy as string) !== "explicit") throw mismatch("ack_policy", existing.ack_policy, "explicit");
  if (existing.headers_only) throw mismatch("headers_only", true, false);
  const filters = filtersOf(existing) ?? (isNamed ? info?.config.subjects : undefined) ?? [">"];
  // A route that was given a wider subject would otherwise keep reading only the old one.
  const matches =
    isNamed && !(isRoutePosition(name) && filtersOf(existing))
      ? isSubjectOptional(context) || filters.every((filter) => covers(subject, filter))
      : filters.join() === subject;
  // A named consumer without a filter reads the subjects of its stream, which may be unknown.
  if (!matches && isNamed && !info && !filtersOf(existing)) {
    const reason = `without permission for ${streams.infoSubject(stream)}, it is unknown whether all of them match ${subject}`;
    log.warn(`the consumer ${name} delivers every message of the stream ${stream}; ${reason}`);
  } else if (!matches) throw mismatch("filter_subject", filters.join(", "), subject);
  if (config.deliver_policy != null && (existing.deliver_policy as string) !== config.deliver_policy)
    throw mismatch("deliver_policy", existing.deliver_policy, config.deliver_policy);
  const { max_deliver: limit = -1 } = existing;
  if (limit > 0) {
    if (limit < (config.max_deliveries ?? 0))
      throw mismatch("max_deliver", limit, `at least ${config.max_deliveries} (max_deliveries)`);
    log.warn(
      `the consumer ${name} has max_deliver ${limit}: after that many deliveries a message is retried from memory, and is lost if the process ends; set it to -1`,
    );
  }
  const prefetch = config.prefetch_count;
  if (prefetch == null || prefetch === existing.max_ack_pending) return found;
  if (isNamed) throw mismatch("max_ack_pending", existing.max_ack_pending, `${prefetch} (prefetch_count)`);
  return streams.manager.consumers.update(stream, name, { max_ack_pending: prefetch });
}

/** The position of an ephemeral consumer, from which it is recreated if the server loses it. */
export class EphemeralPosition {
  private name: string | undefined;
  private settings: Partial<ConsumerConfig> | undefined;
  /** The highest stream sequence received; `undefined` while `deliver_policy` still decides. */
  private highest: number | undefined;
  private readonly unacked = new Set<number>();

  received(sequence: number): void {
    this.highest = Math.max(this.highest ?? 0, sequence);
    this.unacked.add(sequence);
  }

  settled(sequence: number): void {
    this.unacked.delete(sequence);
  }

  /**
   * Returns the consumer of the previous connection, or creates one at the first unacknowledged message.
   * @param snapshot The state of the stream from which `start_from` counts. Default: the current one.
   */
  async open(streams: Streams, context: Context, snapshot: StreamInfo | undefined): Promise<ConsumerInfo> {
    const { config } = context;
    const stream = required(config, "stream");
    const info = await streams.provisionIfAllowed(stream, context);
    if (info) streams.requireOverlap(info);
    const found = this.name === undefined ? undefined : await streams.findConsumer(stream, this.name);
    if (found) return found;
    for (const sequence of this.unacked) this.highest = Math.min(this.highest!, sequence - 1);
    this.unacked.clear();
    this.settings ??= await newConsumer(streams, context, snapshot ?? info);
    const created = await addConsumer(streams, context, {
      ...this.settings,
      ...(this.highest !== undefined && {
        deliver_policy: "by_start_sequence" as DeliverPolicy,
        opt_start_seq: this.highest + 1,
      }),
      inactive_threshold: INACTIVE_THRESHOLD_NANOS,
    });
    this.name = created.name;
    if (config.deliver_policy === "new") this.highest ??= created.delivered.stream_seq;
    return created;
  }
}

export function hasMultipleSubjects(config: Partial<ConsumerConfig>): boolean {
  const filters = filtersOf(config) ?? [">"];
  return filters.length > 1 || filters.some(hasWildcard);
}

export function filtersOf({
  filter_subject: single,
  filter_subjects: multiple,
}: Partial<ConsumerConfig>): readonly string[] | undefined {
  return single ? [single] : multiple;
}

/** Lowers the default `max_ack_pending` to the limit of the server, the account or the stream, which only the error reveals. */
async function addConsumer(
  streams: Streams,
  context: Context,
  settings: Partial<ConsumerConfig>,
): Promise<ConsumerInfo> {
  const { config } = context;
  try {
    return await streams.manager.consumers.add(required(config, "stream"), settings);
  } catch (error) {
    if (apiCode(error) !== API_CODES.maxAckPendingTooHigh || config.prefetch_count != null) throw error;
    const limit = Number(/\d+$/.exec((error as NatsError).api_error?.description ?? "")?.[0]);
    if (!(limit < (settings.max_ack_pending ?? 0))) throw error;
    return addConsumer(streams, context, { ...settings, max_ack_pending: limit });
  }
}

/** @param stream `undefined` if the user may not inspect it. */
async function newConsumer(
  streams: Streams,
  context: Context,
  stream: StreamInfo | undefined,
): Promise<Partial<ConsumerConfig>> {
  const { config, log } = context;
  const [name, subject] = [required(config, "stream"), required(config, "subject")];
  if (!stream && subject !== ALL_SUBJECTS) {
    const permission = streams.infoSubject(name);
    log.warn(`cannot verify that the stream ${name} captures ${subject} without permission for ${permission}`);
  }

  const { start_from: from } = config;
  let start = typeof from === "number" && from > 0 ? from : undefined;
  if (from != null && start === undefined)
    start = await new StoredMessages(context, stream ?? (await streams.existing(name))).startSequence(subject, from);
  return {
    deliver_policy: (start ? "by_start_sequence" : (config.deliver_policy ?? "all")) as DeliverPolicy,
    ...(start && { opt_start_seq: start }),
    ack_policy: "explicit" as AckPolicy,
    // nats-server 2.9 rejects a filter that is wider than the stream's subjects, but this policy requires one.
    ...((subject !== ALL_SUBJECTS || config.deliver_policy === "last_per_subject") && { filter_subject: subject }),
    max_ack_pending: config.prefetch_count ?? DEFAULTS.prefetchCount,
  };
}

function logConsumerStart(context: Context, name: string, found: ConsumerInfo | undefined): void {
  const { config } = context;
  const first = (config.start_from ?? config.deliver_policy) == null ? "the oldest message" : "the configured start";
  logStart(context, `durable consumer ${name}`, found && `after sequence ${found.ack_floor.stream_seq}`, first);
}
