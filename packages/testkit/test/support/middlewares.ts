import {
  ACCEPTED,
  ACK,
  API_VERSION,
  type ConfigSchema,
  type Consumer,
  type Delivery,
  type Disposition,
  defineMiddleware,
  definePlugin,
  FILTERED,
  type Message,
  type MessageBatch,
  type MiddlewareDefinition,
  type OpenContext,
  type Outcome,
  type Plugin,
  type Publisher,
  scatter,
} from "@mqb/core/plugin";

/** A schema that accepts only `{}`. */
export const NO_OPTIONS: ConfigSchema<Record<string, never>> = {
  "~standard": {
    version: 1,
    vendor: "test",
    validate(value) {
      const keys = Object.keys(value as object);
      if (keys.length > 0) return { issues: keys.map((key) => ({ message: `unknown key "${key}"`, path: [key] })) };
      return { value: {} };
    },
  },
};

export type InputWrap = (inner: Consumer, context: OpenContext) => Consumer;
export type OutputWrap = (inner: Publisher, context: OpenContext) => Publisher;

/** A plugin with one middleware, `mw`, that has the given sides. */
export function middlewarePlugin(
  sides: { readonly input?: InputWrap | undefined; readonly output?: OutputWrap | undefined },
  more: Partial<MiddlewareDefinition<Record<string, never>>> = {},
): Plugin {
  const { input, output } = sides;
  const mw = defineMiddleware({
    description: "A middleware for tests.",
    schema: NO_OPTIONS,
    ...(input && { input: (inner: Consumer, _: unknown, context: OpenContext) => input(inner, context) }),
    ...(output && { output: (inner: Publisher, _: unknown, context: OpenContext) => output(inner, context) }),
    ...more,
  });
  return definePlugin({ name: "reference", apiVersion: API_VERSION, middlewares: { mw } });
}

export const passConsumer: InputWrap = (inner) => ({
  receive: (max, signal) => inner.receive(max, signal),
  close: () => inner.close(),
  status: () => inner.status!(),
});

export const passPublisher: OutputWrap = (inner) => ({
  send: (batch, signal) => inner.send(batch, signal),
  flush: async () => inner.flush?.(),
  close: () => inner.close(),
  status: () => inner.status!(),
});

export const unwanted = (message: Message): boolean => message.text().startsWith("unwanted");

/** Filters received messages. */
export const filterConsumer: InputWrap = (inner, { accounting }) => ({
  ...passConsumer(inner, undefined as never),
  async receive(max, signal): Promise<Delivery> {
    const delivery = await inner.receive(max, signal);
    const retained = retainedIndices(delivery.batch);
    if (retained.length === delivery.batch.length) return delivery;
    accounting.settle("filtered", delivery.batch.length - retained.length);
    const batch = delivery.batch.select(retained);
    const commit = (dispositions?: readonly Disposition[]): Promise<void> =>
      delivery.commit(dispositions && scatter(delivery.batch.length, retained, dispositions, ACK, ACK));
    return { batch, commit };
  },
});

/** Filters sent messages. */
export const filterPublisher: OutputWrap = (inner) => ({
  ...passPublisher(inner, undefined as never),
  async send(batch, signal): Promise<readonly Outcome[] | undefined> {
    const retained = retainedIndices(batch);
    if (retained.length === batch.length) return inner.send(batch, signal);
    const outcomes = retained.length === 0 ? undefined : await inner.send(batch.select(retained), signal);
    return scatter<Outcome>(batch.length, retained, outcomes, ACCEPTED, FILTERED);
  },
});

export function retainedIndices(batch: MessageBatch): Uint32Array {
  return Uint32Array.from(Array.from(batch, (message, i) => (unwanted(message) ? -1 : i)).filter((i) => i >= 0));
}
