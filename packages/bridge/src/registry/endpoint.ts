import {
  AbortScope,
  ACCEPTED,
  batchOf,
  type Consumer,
  type Delivery,
  type Disposition,
  defineEndpoint,
  type EndpointDefinition,
  type EndpointStatus,
  endOfInput,
  failed,
  type InputCapabilities,
  type MaybePromise,
  type Message,
  MqbError,
  type OpenContext,
  type Outcome,
  type OutputCapabilities,
  type Publisher,
  replied,
  type Body,
} from "@mqb/core/plugin";
import { describeValue, isMessage, toMessage } from "@mqb/core/unstable";
import { errors } from "../errors.ts";
import { ANY_CONFIG, type FactoryContext, factoryContext } from "./factory.ts";

/**
 * An endpoint defined by functions. A source implements `receiveBatch`, a sink `sendBatch`. A thrown error with a
 * boolean `retryable` property is classified by it; any other error causes a reconnect (source) or a retry (sink).
 */
export interface CodeEndpoint {
  /**
   * Returns up to `max` messages. An empty result means that the source is idle, which ends a drain; throw
   * `EndOfStream` to end the source. Should resolve promptly when `signal` aborts. Never called concurrently.
   */
  receiveBatch?(max: number, signal: AbortSignal): MaybePromise<Iterable<Body> | null | undefined>;
  /** Settles a batch with one disposition per message. Called once per non-empty batch, in order. */
  commit?(dispositions: readonly ("ack" | "nack")[], messages: readonly Message[]): MaybePromise<void>;
  /**
   * Sends messages. Returns nothing if all are accepted, otherwise one entry per message: nothing (accepted), a
   * `Message` (the reply) or an `Error` (failed). Throwing fails all messages.
   */
  sendBatch?(
    messages: readonly Message[],
    signal: AbortSignal,
    // biome-ignore lint/suspicious/noConfusingVoidType: an async function without a return has a promise of void
  ): MaybePromise<readonly SendResult[] | null | undefined | void>;
  flush?(): MaybePromise<void>;
  status?(): EndpointStatus;
  /** Called once, even if the endpoint does not support the side that it was opened for. */
  close?(): MaybePromise<void>;
}

export type SendResult = Message | Error | null | undefined;

/** Called each time a route opens the endpoint, once per occurrence in the route. */
export type EndpointFactory<Config = unknown> = (
  route: string,
  config: Config,
  context: FactoryContext,
) => MaybePromise<CodeEndpoint>;

/** Overrides the endpoint's default capabilities. */
export interface EndpointOptions {
  readonly description?: string;
  /** Default: acknowledges, commits in order and reports its end. */
  readonly input?: Partial<InputCapabilities>;
  /** Default: confirms sends and can reply. */
  readonly output?: Partial<OutputCapabilities>;
}

/** Throw from `receiveBatch` to end the source permanently. */
export class EndOfStream extends MqbError {
  constructor() {
    const { code, kind, message } = errors.END_OF_STREAM({});
    super(code, kind, message);
  }
}

const INPUT: Partial<InputCapabilities> = {
  redelivery: "durable",
  orderedCommit: true,
  replies: false,
  stableIds: false,
  positions: "none",
  bounded: true,
};
const OUTPUT: OutputCapabilities = { confirms: true, replies: true, ordered: false, idempotent: false };

export function toEndpointDefinition(
  name: string,
  factory: EndpointFactory,
  options: EndpointOptions = {},
): EndpointDefinition {
  const open = async (config: unknown, context: OpenContext, method: "receiveBatch" | "sendBatch") => {
    const endpoint = await factory(context.route, config, factoryContext(context));
    if (typeof endpoint !== "object" || endpoint === null)
      throw errors.NO_OBJECT({ name, what: describeValue(endpoint) });
    if (typeof endpoint[method] !== "function") {
      await endpoint.close?.();
      throw errors.NO_METHOD({ endpoint: name, side: context.side, method });
    }
    return endpoint;
  };
  return defineEndpoint({
    description: options.description ?? "Defined by the host application",
    schema: ANY_CONFIG,
    input: {
      capabilities: () => ({ ...INPUT, ...options.input }),
      open: async (config, context) =>
        new CodeConsumer(
          name,
          await open(config, context, "receiveBatch"),
          context.drain !== undefined && options.input?.bounded !== false,
        ),
    },
    output: {
      capabilities: () => ({ ...OUTPUT, ...options.output }),
      open: async (config, context) => new CodePublisher(name, await open(config, context, "sendBatch")),
    },
  });
}

class CodeEndpointAdapter {
  protected readonly name: string;
  protected readonly code: CodeEndpoint;
  private closing: Promise<void> | undefined;

  constructor(name: string, code: CodeEndpoint) {
    this.name = name;
    this.code = code;
  }

  close(): Promise<void> {
    return (this.closing ??= this.closeEndpoint());
  }

  status(): EndpointStatus {
    return this.code.status?.() ?? { healthy: this.closing === undefined, target: this.name };
  }

  private async closeEndpoint(): Promise<void> {
    await this.code.close?.();
  }
}

class CodeConsumer extends CodeEndpointAdapter implements Consumer {
  private pendingReceive: AbortController | undefined;
  private readonly endsWhenEmpty: boolean;

  constructor(name: string, code: CodeEndpoint, endsWhenEmpty: boolean) {
    super(name, code);
    this.endsWhenEmpty = endsWhenEmpty;
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    const messages = await this.next(max, signal);
    if (messages.length === 0 && this.endsWhenEmpty && !signal.aborted) throw endOfInput();
    if (messages.length > max) throw errors.TOO_MANY({ endpoint: this.name, max, got: messages.length });
    return {
      batch: batchOf(messages),
      commit: async (dispositions) => {
        if (messages.length > 0) await this.code.commit?.(dispositionNames(messages.length, dispositions), messages);
      },
    };
  }

  /** Aborts a pending receive first. */
  override close(): Promise<void> {
    this.pendingReceive?.abort();
    return super.close();
  }

  private async next(max: number, signal: AbortSignal): Promise<Message[]> {
    const pendingReceive = new AbortScope(signal);
    this.pendingReceive = pendingReceive;
    try {
      const bodies = toIterable(await this.code.receiveBatch!(max, pendingReceive.signal), this.name);
      return Array.from(bodies, (body) => toMessage(body, `receiveBatch of "${this.name}"`));
    } finally {
      pendingReceive.release();
    }
  }
}

/** Strings and bytes are iterable, but each is one message, not a list. */
function toIterable(bodies: unknown, endpoint: string): Iterable<unknown> {
  if (bodies === undefined || bodies === null) return [];
  if (typeof bodies === "object" && Symbol.iterator in bodies && !ArrayBuffer.isView(bodies))
    return bodies as Iterable<unknown>;
  throw errors.NO_LIST({ endpoint, what: describeValue(bodies) });
}

function dispositionNames(length: number, dispositions: readonly Disposition[] | undefined): ("ack" | "nack")[] {
  return Array.from({ length }, (_, i) => (dispositions?.[i]?.type === "nack" ? "nack" : "ack"));
}

class CodePublisher extends CodeEndpointAdapter implements Publisher {
  async send(batch: Iterable<Message>, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const messages = [...batch];
    if (messages.length === 0) return undefined;
    const results = await this.code.sendBatch!(messages, signal);
    if (results === undefined || results === null) return undefined;
    if (!Array.isArray(results) || results.length !== messages.length) {
      throw errors.WRONG_COUNT({
        name: this.name,
        method: "sendBatch",
        expected: messages.length,
        got: describeValue(results),
      });
    }
    return (results as readonly SendResult[]).map((result) => this.outcomeOf(result));
  }

  async flush(): Promise<void> {
    await this.code.flush?.();
  }

  private outcomeOf(result: SendResult): Outcome {
    if (result === undefined || result === null) return ACCEPTED;
    if (isMessage(result)) return replied(result);
    return failed(result);
  }
}
