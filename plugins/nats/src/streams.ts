import { type ClientContext, errors, hasTokens, type OpenContext, provision } from "@mqb/sdk";
import type { ConsumerInfo, JetStreamManager, NatsError, StreamInfo } from "nats";
import type { NatsClient } from "./client.ts";
import { type NatsConfig, required, UNLIMITED } from "./config.ts";
import { API_CODES, apiCode, isDeniedRequest, jetStreamDisabled } from "./errors.ts";
import { ALL_SUBJECTS, covers, hasWildcard, nameProblem, overlap, patternOf } from "./subjects.ts";

type ProvisionContext = Parameters<typeof provision>[0];
type Context = ClientContext<NatsConfig, NatsClient> & Pick<OpenContext, "log">;

/** The result of an inspection that the user may not make. */
export const DENIED: unique symbol = Symbol("denied");

export async function unlessDenied<T>(inspection: Promise<T>): Promise<T | typeof DENIED> {
  try {
    return await inspection;
  } catch (error) {
    if (isDeniedRequest(error)) return DENIED;
    throw error;
  }
}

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
    const { connection, apiPrefix } = context.client;
    return new Streams(await connection.jetstreamManager({ apiPrefix, checkAPI: false }), context);
  }

  /** The permission that inspecting a stream needs. */
  infoSubject(name: string): string {
    return `${this.context.client.apiPrefix}.STREAM.INFO.${name}`;
  }

  /** Names the domain that is used because none is configured. On a leaf node, the user may mean that of the hub. */
  get domainNote(): string {
    const { client, config } = this.context;
    const domain = config.domain == null ? client.serverDomain : undefined;
    return domain ? ` in the server's own JetStream domain ${domain}; to use a stream of another one, set domain` : "";
  }

  find(name: string): Promise<StreamInfo | undefined> {
    return this.optional(this.manager.streams.info(name), API_CODES.streamNotFound);
  }

  findConsumer(stream: string, name: string): Promise<ConsumerInfo | undefined> {
    return this.optional(this.manager.consumers.info(stream, name), API_CODES.consumerNotFound);
  }

  /** @throws An error with the names of the streams that exist. */
  async existing(name: string, code: "NOT_FOUND" | "INVALID_CONFIG" = "NOT_FOUND"): Promise<StreamInfo> {
    const stream = await this.find(name);
    if (stream) return stream;
    const names = await this.manager.streams
      .names()
      .next()
      .catch((): string[] => []);
    const known = names.length > 0 ? `; the streams include ${names.slice(0, 10).join(", ")}` : "";
    const hint = `check the name, which is case-sensitive${known}`;
    throw errors[code](
      { target: this.context.target, reason: `the stream ${name} does not exist${this.domainNote}` },
      { hint },
    );
  }

  /** The streams that capture some of the endpoint's subjects. */
  async namesBySubject(): Promise<readonly string[]> {
    return (await this.optional(this.manager.streams.names(this.pattern).next(), API_CODES.streamNotFound)) ?? [];
  }

  /** The name of a stream that captures the endpoint's subject. */
  async findBySubject(): Promise<string | undefined> {
    return (await this.namesBySubject())[0];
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
    const chosen = this.context.config.stream_subject;
    if (chosen != null) return chosen;
    const standard = `${name}.>`;
    if (this.isTemplate && overlap(standard, pattern)) return standard;
    if (pattern === ALL_SUBJECTS) {
      const reason = `the stream ${name} does not exist, and a new one cannot capture every subject`;
      const hint = `check the name, or name the subjects of the new stream, as in nats://host/orders.>?stream=${name}`;
      throw errors.INVALID_CONFIG({ target: this.context.target, reason }, { hint });
    }
    if (hasWildcard(pattern)) return pattern;
    if (covers(standard, pattern)) return standard;
    throw errors.INVALID_CONFIG(
      { target: this.context.target, reason: `a new stream ${name} would capture only ${standard}` },
      { hint: `use the subject ${name}.${pattern}, set stream_subject, or create the stream beforehand` },
    );
  }

  /**
   * Finds or creates the stream of an input. An existing stream is never modified.
   * @returns `undefined` if the user may not inspect the stream, which must then exist.
   */
  async provisionIfAllowed(name: string, context: ProvisionContext): Promise<StreamInfo | undefined> {
    const stream = await provision<StreamInfo | typeof DENIED>(context, {
      name: `the stream ${name}`,
      find: () => unlessDenied(this.find(name)),
      create: () => this.create(name),
    });
    return stream === DENIED ? undefined : stream;
  }

  /** @throws A `config` error if the stream cannot contain the input's subject. */
  requireOverlap(stream: StreamInfo): void {
    const { subjects = [], mirror, sources, subject_transform: transform } = stream.config;
    // Such a stream also contains subjects that it does not capture.
    if (mirror || sources?.length || transform) return;
    if (!subjects.some((subject) => overlap(subject, this.pattern))) throw this.notCaptured(stream);
  }

  /**
   * Verifies that the stream keeps what it acknowledges, after `ensureForOutput`.
   * @returns With `strict_stream`, the subjects of the configured stream, one of which each message must match.
   */
  async requireStorage(): Promise<readonly string[] | undefined> {
    const { config, target } = this.context;
    const expected = config.strict_stream ? config.stream : undefined;
    const names = expected == null ? await this.namesBySubject() : [expected];
    if (names.length !== 1) return undefined;
    const { config: stream, state } = await this.existing(names[0]!);
    if ((stream.retention as string) === "interest" && state.consumer_count === 0) {
      const reason = `the stream ${stream.name} has interest retention and no consumer, so it discards every message`;
      throw errors.INVALID_CONFIG({ target, reason }, { hint: "create a consumer first, or set strict_stream=false" });
    }
    return expected == null ? undefined : stream.subjects;
  }

  /**
   * Verifies that a stream captures the subject of an output, and creates the configured one if none does.
   * @returns `false` if the user may not inspect the streams.
   */
  async ensureForOutput(context: ProvisionContext): Promise<boolean> {
    const { stream } = this.context.config;
    const found = await provision<unknown>(context, {
      name: `the stream of ${this.pattern}`,
      find: () => unlessDenied(this.isCaptured()),
      create: async () => {
        const created = await this.provisionIfAllowed(stream!, context);
        if (created) this.requireOverlap(created);
        return created ?? DENIED;
      },
    });
    return found !== DENIED;
  }

  /** Resolves with `false` if the configured stream has to be created. */
  private async isCaptured(): Promise<boolean | typeof DENIED> {
    const { config } = this.context;
    const name = config.stream;
    const configured = name == null ? undefined : await this.find(name);
    if (configured && this.captures(configured)) return true;
    if (configured && config.strict_stream) {
      // The sink checks the subject of each message.
      if (configured.config.subjects?.some((subject) => overlap(subject, this.pattern))) return true;
      throw this.notCaptured(configured);
    }
    // A template can also match the subjects of unrelated streams.
    const isBroad = this.isTemplate || (config.strict_stream && this.pattern === ALL_SUBJECTS);
    const other = isBroad && name != null ? undefined : await unlessDenied(this.findBySubject());
    // The server rejects a new stream whose subjects overlap those of another one.
    if (other === DENIED) return name == null || configured ? DENIED : false;
    if (other !== undefined) {
      if (name != null && name !== other) this.reportOtherStream(other);
      return true;
    }
    if (name == null) throw await this.noStream();
    if (configured) throw this.notCaptured(configured);
    return false;
  }

  /** The error for an output that names no stream, if none captures its subject. The subject may be the name of one. */
  private async noStream(): Promise<Error> {
    const namesake = nameProblem(this.pattern) ? undefined : await unlessDenied(this.find(this.pattern));
    if (namesake && namesake !== DENIED) return this.notCaptured(namesake);
    return errors.INVALID_CONFIG(
      { target: this.context.target, reason: `no stream captures the subject${this.domainNote}` },
      { hint: "set stream=NAME to create one, or no_jetstream=true to publish without storing" },
    );
  }

  private reportOtherStream(other: string): void {
    const { config, log, target } = this.context;
    const reason = `messages to ${this.pattern} are stored in the stream ${other}, not in ${config.stream}`;
    const hint = `use another subject, or set stream=${other}`;
    if (config.strict_stream) throw errors.INVALID_CONFIG({ target, reason }, { hint });
    log.warn(reason);
  }

  private async create(name: string): Promise<StreamInfo> {
    const { config, client, log } = this.context;
    const adding = this.manager.streams.add({
      name,
      subjects: [this.subjectForNew(name)],
      max_msgs: config.stream_max_messages ?? UNLIMITED,
      max_bytes: config.stream_max_bytes ?? UNLIMITED,
      num_replicas: config.stream_replicas ?? 1,
    });
    const created = await this.optional(adding, API_CODES.streamNameInUse);
    // Another process was first.
    if (!created) return this.manager.streams.info(name);
    // The CLI shows the entries of this module without --verbose.
    const creationLog = log.module?.("created") ?? log;
    creationLog.info(`created the stream ${name} with the subjects ${created.config.subjects.join(", ")}`);
    if (this.domainNote) log.warn(`created the empty stream ${name}${this.domainNote}`);
    const cluster = client.connection.info?.cluster;
    if (cluster && config.stream_replicas == null) {
      const warning = `created the stream ${name} with one replica on the cluster ${cluster}`;
      log.warn(`${warning}; set stream_replicas to replicate it`);
    }
    return created;
  }

  private notCaptured({ config: { name, subjects } }: StreamInfo): Error {
    const example = subjects?.[0] ? `, such as ${subjects[0].replace(/[*>]/g, "new")}` : "";
    return errors.INVALID_CONFIG(
      { target: this.context.target, reason: `the stream ${name} captures ${subjects?.join(", ") ?? "no subjects"}` },
      { hint: `use one of the stream's subjects${example}, or add this one to the stream` },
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
      if ((error as NatsError).code !== "503" || apiCode(error) !== undefined) throw error;
      if (client.remoteDomain !== undefined)
        throw errors.UNAVAILABLE(
          { target, reason: `the JetStream domain ${client.remoteDomain} does not respond` },
          { hint: "check the name of the domain, and that the leaf node is connected to it" },
        );
      throw client.connection.info?.jetstream ? error : jetStreamDisabled(target);
    }
  }
}
