import {
  Backoff,
  batchOf,
  bestEffort,
  type Consumer,
  type Delivery,
  describeError,
  type InputCapabilities,
  isMqbError,
  type Message,
  type MessageBatch,
  type MiddlewareContext,
  type MqbError,
  mapBatch,
  Notifier,
  type OpenContext,
  type OutputCapabilities,
  once,
  orAborted,
  type Publisher,
  wrapConsumer,
  wrapPublisher,
} from "@mqb/sdk";
import { openClient } from "./client.ts";
import { type Config, modeOf } from "./config.ts";
import { decoder, encoder } from "./convert.ts";
import { Schemas } from "./schemas.ts";

/** How long a conversion may continue after `receive` was aborted. */
const ABORT_GRACE_MS = 500;
const EMPTY: Delivery = { batch: batchOf([]), commit: async () => {} };

/** Conversion is asynchronous, so it only marks the invalid messages. `reject` is the middleware that fails them. */
async function openStage(config: Config, context: OpenContext) {
  const client = await openClient(config, context);
  const closing = new AbortController();
  const encodes = modeOf(config, context.side) === "encode";
  const schemas = new Schemas(client, config, { clock: context.clock, signal: closing.signal }, encodes);
  const convert = encodes ? encoder(schemas, config, context, client.target) : decoder(schemas, config, client.target);
  const invalid = new WeakMap<Message, MqbError>();
  return {
    signal: closing.signal,
    async convert(batch: MessageBatch): Promise<MessageBatch> {
      const messages = (await convert(batch)).map((result, index) => {
        if (!isMqbError(result)) return result;
        const message = batch.at(index).with({});
        invalid.set(message, result);
        return message;
      });
      return batchOf(messages);
    },
    reject: mapBatch<Config>(() => (message) => {
      const error = invalid.get(message);
      if (error) throw error;
      return message;
    }),
    closer: (inner: Consumer | Publisher) =>
      once(async () => {
        closing.abort();
        await Promise.all([inner.close(), client.close()]);
      }),
  };
}

export async function input(
  inner: Consumer,
  config: Config,
  context: MiddlewareContext<InputCapabilities>,
): Promise<Consumer> {
  const { clock, log } = context;
  const stage = await openStage(config, context);
  let outage: string | undefined;
  /** The conversion that an aborted `receive` left behind. */
  let pending: Promise<Delivery> | undefined;

  async function convert(delivery: Delivery): Promise<Delivery> {
    for (const backoff = new Backoff({ initialMs: 100, maxMs: 10_000 }); ; ) {
      try {
        const batch = await stage.convert(delivery.batch);
        outage = undefined;
        return { batch, commit: (dispositions) => delivery.commit(dispositions) };
      } catch (error) {
        // A reconnect would lose the batch of a source that does not redeliver, so that batch waits here.
        if (context.below.redelivery !== "none" || stage.signal.aborted) throw error;
        outage = describeError(error);
        log.warn(`${outage}; retrying`);
        await new Notifier(clock).wait(stage.signal, backoff.next());
      }
    }
  }

  const converting = wrapConsumer(inner, {
    async receive(max, signal) {
      const current = (pending ??= convert(await inner.receive(max, signal)));
      const settled = current.then(ignore, ignore);
      await orAborted(settled, signal).catch(ignore);
      if (signal.aborted && !(await bestEffort(clock, ABORT_GRACE_MS, () => settled))) return EMPTY;
      pending = undefined;
      return current;
    },
    ...(inner.status && { status: () => ({ ...inner.status!(), ...(outage && { healthy: false, error: outage }) }) }),
    close: stage.closer(inner),
  });
  return stage.reject.input(converting, config, context);
}

export async function output(
  inner: Publisher,
  config: Config,
  context: MiddlewareContext<OutputCapabilities>,
): Promise<Publisher> {
  const stage = await openStage(config, context);
  const rejecting = await stage.reject.output(inner, config, context);
  return wrapPublisher(rejecting, {
    send: async (batch, signal) => rejecting.send(await orAborted(stage.convert(batch), signal), signal),
    close: stage.closer(rejecting),
  });
}

function ignore(): void {}
