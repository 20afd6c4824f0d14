import { type ClientContext, errors, hasTokens, type OpenContext, type ProvisionContext, provision } from "@mqb/sdk";
import type { ConsumerInfo, JetStreamManager, NatsError, StreamInfo } from "nats";
import type { NatsClient } from "./client.ts";
import { DEFAULTS, type NatsConfig, required } from "./config.ts";
import { API_CODES, apiCode, jetStreamDisabled } from "./errors.ts";
import { covers, hasWildcard, overlap, patternOf } from "./subjects.ts";

type Context = ClientContext<NatsConfig, NatsClient> & Pick<OpenContext, "log" | "route">;

/** Looks up and creates the streams of an endpoint. */
export class Streams {
  readonly manager: JetStreamManager;
  private readonly context: Context;
  /** The subjects that the endpoint reads or writes, as a pattern. */
  private readonly pattern: string;
  private readonly isTemplate: boolean;

  private constructor(manager: JetStreamManager, context: Context) {
    const subject = required(context.config, "subject");
    this.manager = manager;
    this.context = context;
    this.pattern = patternOf(subject);
    this.isTemplate = hasTokens(subject);
  }

  static async of(context: Context): Promise<Streams> {
    return new Streams(await context.client.connection.jetstreamManager({ checkAPI: false }), context);
  }

  find(name: string): Promise<StreamInfo | undefined> {
    return this.optional(this.manager.streams.info(name), API_CODES.streamNotFound);
  }

  findConsumer(stream: string, name: string): Promise<ConsumerInfo | undefined> {
    return this.optional(this.manager.consumers.info(stream, name), API_CODES.consumerNotFound);
  }

  /** The name of a stream that captures the endpoint's subject. */
  async findBySubject(): Promise<string | undefined> {
    return (await this.optional(this.manager.streams.names(this.pattern).next(), API_CODES.streamNotFound))?.[0];
  }

  /** Whether a stream stores what an output publishes. A template needs only some of its subjects to match. */
  captures({ config: { subjects = [] } }: StreamInfo): boolean {
    return subjects.some((subject) => (this.isTemplate ? overlap : covers)(subject, this.pattern));
  }

  /**
   * The subject of a new stream.
   * @throws A `config` error if it would not capture the endpoint's subject.
   */
  subjectForNew(name: string): string {
    const { pattern } = this;
    const standard = `${name}.>`;
    if (this.isTemplate && overlap(standard, pattern)) return standard;
    if (hasWildcard(pattern)) return pattern;
    if (covers(standard, pattern)) return standard;
    throw errors.INVALID_CONFIG(
      { target: this.context.target, reason: `a new stream ${name} would capture only ${standard}` },
      { hint: `use the subject ${name}.${pattern}, or create the stream beforehand` },
    );
  }

  /** Finds or creates the stream of an input. An existing stream is never modified. */
  provision(name: string, context: ProvisionContext): Promise<StreamInfo> {
    const create = (): Promise<StreamInfo> => this.create(name);
    return provision(context, { name: `the stream ${name}`, find: () => this.find(name), create });
  }

  /** Like `provision`, but also verifies that the stream can contain the input's subject. */
  async ensure(name: string, context: ProvisionContext): Promise<StreamInfo> {
    const stream = await this.provision(name, context);
    const { subjects = [], mirror, sources, subject_transform: transform } = stream.config;
    // Such a stream also contains subjects that it does not capture.
    if (mirror || sources?.length || transform) return stream;
    if (subjects.some((subject) => overlap(subject, this.pattern))) return stream;
    throw this.notCaptured(stream);
  }

  /** Verifies that a stream captures the subject of an output, and creates the configured one if none does. */
  async ensureForOutput(context: ProvisionContext): Promise<void> {
    const { stream } = this.context.config;
    await provision<unknown>(context, {
      name: `the stream of ${this.pattern}`,
      find: () => this.isCaptured(),
      create: () => this.ensure(stream!, context),
    });
  }

  /** Resolves with `false` if the configured stream has to be created. */
  private async isCaptured(): Promise<boolean> {
    const { config, log, route, target } = this.context;
    const name = config.stream;
    const configured = name == null ? undefined : await this.find(name);
    if (configured && this.captures(configured)) return true;
    // A template can also match the subjects of unrelated streams.
    const other = this.isTemplate && name != null ? undefined : await this.findBySubject();
    if (other !== undefined) {
      if (name != null && name !== other)
        log.warn(`messages to ${this.pattern} are stored in the stream ${other}, not in ${name}`, { route });
    } else if (name == null) {
      const hint = "set stream to create one, or no_jetstream: true to publish without storing";
      throw errors.INVALID_CONFIG({ target, reason: "no stream captures the subject" }, { hint });
    } else if (configured) throw this.notCaptured(configured);
    return other !== undefined;
  }

  private async create(name: string): Promise<StreamInfo> {
    const { config, client, log, route } = this.context;
    const adding = this.manager.streams.add({
      name,
      subjects: [this.subjectForNew(name)],
      max_msgs: config.stream_max_messages ?? DEFAULTS.streamMaxMessages,
      max_bytes: config.stream_max_bytes ?? DEFAULTS.streamMaxBytes,
      num_replicas: config.stream_replicas ?? 1,
    });
    const created = await this.optional(adding, API_CODES.streamNameInUse);
    // Another process was first.
    if (!created) return this.manager.streams.info(name);
    // Both defaults can lose messages that the stream has acknowledged.
    if (config.stream_max_messages == null && config.stream_max_bytes == null) {
      log.warn(
        `created the stream ${name}, which discards its oldest messages beyond ${DEFAULTS.streamMaxMessages} messages or 1 GiB; set stream_max_messages and stream_max_bytes to change this`,
        { route },
      );
    }
    const cluster = client.connection.info?.cluster;
    if (cluster && config.stream_replicas == null) {
      const warning = `created the stream ${name} with one replica on the cluster ${cluster}`;
      log.warn(`${warning}; set stream_replicas to replicate it`, { route });
    }
    return created;
  }

  private notCaptured({ config: { name, subjects } }: StreamInfo): Error {
    return errors.INVALID_CONFIG(
      { target: this.context.target, reason: `the stream ${name} captures ${subjects?.join(", ") ?? "no subjects"}` },
      { hint: "use one of the stream's subjects, or add this one to the stream" },
    );
  }

  /** Resolves with `undefined` if the request fails with the `expected` JetStream error code. */
  private async optional<T>(request: Promise<T>, expected: number): Promise<T | undefined> {
    const { client, target } = this.context;
    try {
      return await request;
    } catch (error) {
      if (apiCode(error) === expected) return undefined;
      client.closed.throwIfAborted();
      const isDisabled = (error as NatsError).code === "503" && !client.connection.info?.jetstream;
      throw isDisabled && apiCode(error) === undefined ? jetStreamDisabled(target) : error;
    }
  }
}
