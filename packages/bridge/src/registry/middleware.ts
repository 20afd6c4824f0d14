import {
  ACCEPTED,
  ACK,
  batchOf,
  type Consumer,
  type Delivery,
  defineMiddleware,
  FILTERED,
  handlerEffects,
  inheritOrigin,
  inheritPositions,
  type MaybePromise,
  type Message,
  type MiddlewareDefinition,
  type OpenContext,
  type Publisher,
  scatter,
  type Body,
} from "@mqb/core/plugin";
import { describeValue, toMessage } from "@mqb/core/unstable";
import { errors } from "../errors.ts";
import { ANY_CONFIG, type FactoryContext, factoryContext } from "./factory.ts";

/**
 * A middleware defined by functions. Each receives a batch and returns an array of the same length, whose entries are
 * the message, a replacement (a bare payload inherits id and metadata), or `null` to drop it. Dropped messages are
 * acknowledged and count as filtered. An omitted function passes all messages through.
 */
export interface CodeMiddleware {
  onReceive?(messages: readonly Message[]): MaybePromise<readonly (Body | null | undefined)[]>;
  onSend?(messages: readonly Message[]): MaybePromise<readonly (Body | null | undefined)[]>;
  /** Called once, after the wrapped endpoint is closed. */
  close?(): MaybePromise<void>;
}

/** Called each time a route opens the middleware, once per occurrence in the route. */
export type MiddlewareFactory<Config = unknown> = (
  route: string,
  config: Config,
  context: FactoryContext,
) => MaybePromise<CodeMiddleware>;

/** Overrides the middleware's default guarantees. */
export interface MiddlewareOptions {
  readonly description?: string;
  /**
   * Gives each replacement from `onReceive` the id of the original message. Without this, ids are not known to be
   * stable across redeliveries, so the route cannot be `effectively_once` by id. Default: false.
   */
  readonly keepIds?: boolean;
  /**
   * Each result depends only on the payload and metadata of its message, and the functions keep no state. Without this,
   * the route is not `effectively_once`. Default: false.
   */
  readonly deterministic?: boolean;
}

export function toMiddlewareDefinition(
  name: string,
  factory: MiddlewareFactory,
  { description = "Defined by the host application", keepIds = false, deterministic = false }: MiddlewareOptions = {},
): MiddlewareDefinition {
  const create = async (config: unknown, context: OpenContext): Promise<CodeMiddleware> => {
    const middleware = await factory(context.route, config, factoryContext(context));
    if (typeof middleware !== "object" || middleware === null)
      throw errors.NO_OBJECT({ name, what: describeValue(middleware) });
    return middleware;
  };
  return defineMiddleware({
    description,
    schema: ANY_CONFIG,
    inputCapabilities: (inner) => ({ ...inner, stableIds: inner.stableIds && keepIds }),
    effects(_, { side }) {
      if (!deterministic) return undefined;
      const { writes } = handlerEffects(true);
      return { writes: keepIds && side === "input" ? { ...writes, id: ["id"] } : writes };
    },
    async input(inner, config, context) {
      const middleware = await create(config, context);
      const mapMessages = createMapper(name, "onReceive", middleware, keepIds, context);
      return mappedConsumer(inner, mapMessages, closeOnce(inner, middleware), (count) => {
        context.accounting.settle("filtered", count);
      });
    },
    async output(inner, config, context) {
      const middleware = await create(config, context);
      return mappedPublisher(
        inner,
        createMapper(name, "onSend", middleware, false, context),
        closeOnce(inner, middleware),
      );
    },
  });
}

/** The messages that remain in a batch. */
interface MappedBatch {
  readonly messages: readonly Message[];
  /** Their indices in the original batch. */
  readonly positions: Uint32Array;
}

type BatchMapper = (messages: readonly Message[]) => Promise<MappedBatch>;

/** Returns undefined if there is no function, so that all messages pass. */
function createMapper(
  name: string,
  method: "onReceive" | "onSend",
  middleware: CodeMiddleware,
  keepIds: boolean,
  { routeInput }: OpenContext,
): BatchMapper | undefined {
  if (!middleware[method]) return undefined;
  return async (before) => {
    const after = await middleware[method]!(before);
    if (!Array.isArray(after) || after.length !== before.length) {
      throw errors.WRONG_COUNT({ name, method, expected: before.length, got: describeValue(after) });
    }
    const messages: Message[] = [];
    const positions: number[] = [];
    for (const [i, body] of (after as readonly (Body | null | undefined)[]).entries()) {
      if (body === null || body === undefined) continue;
      const original = before[i]!;
      const result = toMessage(body, `${method} of "${name}"`, original);
      const message = inheritOrigin(result, original, routeInput?.originKeys);
      messages.push(keepIds && message.id !== original.id ? message.with({ id: original.id }) : message);
      positions.push(i);
    }
    return { messages, positions: Uint32Array.from(positions) };
  };
}

/** Closes the inner endpoint, then the middleware. */
function closeOnce(inner: Consumer | Publisher, middleware: CodeMiddleware): () => Promise<void> {
  let closing: Promise<void> | undefined;
  const close = async (): Promise<void> => {
    try {
      await inner.close();
    } finally {
      await middleware.close?.();
    }
  };
  return () => (closing ??= close());
}

function mappedConsumer(
  inner: Consumer,
  mapMessages: BatchMapper | undefined,
  close: () => Promise<void>,
  dropped: (count: number) => void,
): Consumer {
  return {
    async receive(max, signal): Promise<Delivery> {
      const delivery = await inner.receive(max, signal);
      const { length } = delivery.batch;
      if (length === 0 || !mapMessages) return delivery;
      const { messages, positions } = await mapMessages([...delivery.batch]);
      if (messages.length < length) dropped(length - messages.length);
      const batch = inheritPositions(batchOf(messages), delivery.batch, positions);
      if (messages.length === 0) return { batch, commit: () => delivery.commit() };
      return {
        batch,
        commit: (dispositions) => delivery.commit(dispositions && scatter(length, positions, dispositions, ACK, ACK)),
        commitPart: async (dispositions) =>
          await delivery.commitPart?.(scatter(length, positions, dispositions, ACK, ACK)),
      };
    },
    close,
    ...(inner.status ? { status: () => inner.status!() } : {}),
  };
}

function mappedPublisher(
  inner: Publisher,
  mapMessages: BatchMapper | undefined,
  close: () => Promise<void>,
): Publisher {
  return {
    async send(batch, signal) {
      const { length } = batch;
      if (length === 0 || !mapMessages) return inner.send(batch, signal);
      const { messages, positions } = await mapMessages([...batch]);
      if (messages.length === 0) return new Array(length).fill(FILTERED);
      const sent = await inner.send(inheritPositions(batchOf(messages), batch, positions), signal);
      return messages.length === length ? sent : scatter(length, positions, sent, ACCEPTED, FILTERED);
    },
    close,
    ...(inner.flush ? { flush: () => inner.flush!() } : {}),
    ...(inner.status ? { status: () => inner.status!() } : {}),
  };
}
