import {
  ACCEPTED,
  ACK,
  batchOf,
  type Consumer,
  type Delivery,
  defineMiddleware,
  FILTERED,
  type InputCapabilities,
  type MaybePromise,
  type Message,
  type MiddlewareDefinition,
  type OpenContext,
  type Publisher,
  scatter,
} from "@mqb/core/plugin";
import { type Body, describe, messageOf } from "../body.ts";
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
}

export function middlewareOf(
  name: string,
  factory: MiddlewareFactory,
  { description = "Defined by the host application", keepIds = false }: MiddlewareOptions = {},
): MiddlewareDefinition {
  const make = async (config: unknown, context: OpenContext): Promise<CodeMiddleware> => {
    const made = await factory(context.route, config, factoryContext(context));
    if (typeof made !== "object" || made === null) throw errors.NO_OBJECT({ name, what: describe(made) });
    return made;
  };
  return defineMiddleware({
    description,
    schema: ANY_CONFIG,
    inputCapabilities: (inner) => (keepIds ? inner : withoutIdentity(inner)),
    async input(inner, config, context) {
      const made = await make(config, context);
      const mapMessages = createMapper(name, "onReceive", made, keepIds);
      return changedConsumer(inner, mapMessages, closeOnce(inner, made), (count) => {
        context.accounting.settle("filtered", count);
      });
    },
    async output(inner, config, context) {
      const made = await make(config, context);
      return changedPublisher(inner, createMapper(name, "onSend", made, false), closeOnce(inner, made));
    },
  });
}

/** Positions survive if the code preserves metadata, but with new ids they no longer identify redeliveries. */
function withoutIdentity(inner: InputCapabilities): InputCapabilities {
  const positions = inner.positions === "none" ? "none" : "transient";
  return { ...inner, stableIds: false, positions };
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
  made: CodeMiddleware,
  keepIds: boolean,
): BatchMapper | undefined {
  if (!made[method]) return undefined;
  return async (before) => {
    const after = await made[method]!(before);
    if (!Array.isArray(after) || after.length !== before.length) {
      throw errors.WRONG_COUNT({ name, method, expected: before.length, got: describe(after) });
    }
    const messages: Message[] = [];
    const positions: number[] = [];
    for (const [i, body] of (after as readonly (Body | null | undefined)[]).entries()) {
      if (body === null || body === undefined) continue;
      const like = before[i]!;
      const message = messageOf(body, `${method} of "${name}"`, like);
      messages.push(keepIds && message.id !== like.id ? message.with({ id: like.id }) : message);
      positions.push(i);
    }
    return { messages, positions: Uint32Array.from(positions) };
  };
}

/** Closes the inner endpoint, then the middleware. */
function closeOnce(inner: Consumer | Publisher, made: CodeMiddleware): () => Promise<void> {
  let closing: Promise<void> | undefined;
  const close = async (): Promise<void> => {
    try {
      await inner.close();
    } finally {
      await made.close?.();
    }
  };
  return () => (closing ??= close());
}

function changedConsumer(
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
      const batch = batchOf(messages);
      if (messages.length === 0) return { batch, commit: () => delivery.commit() };
      if (messages.length === length) return { batch, commit: (own) => delivery.commit(own) };
      return { batch, commit: (own) => delivery.commit(own && scatter(length, positions, own, ACK, ACK)) };
    },
    close,
    ...(inner.status ? { status: () => inner.status!() } : {}),
  };
}

function changedPublisher(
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
      const sent = await inner.send(batchOf(messages), signal);
      return messages.length === length ? sent : scatter(length, positions, sent, ACCEPTED, FILTERED);
    },
    close,
    ...(inner.flush ? { flush: () => inner.flush!() } : {}),
    ...(inner.status ? { status: () => inner.status!() } : {}),
  };
}
