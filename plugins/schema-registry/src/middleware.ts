import {
  AbortScope,
  Backoff,
  describeError,
  type InputCapabilities,
  inputStage,
  type MessageBatch,
  type MiddlewareContext,
  type OpenContext,
  orAborted,
  outputStage,
  type Stage,
  type StageResult,
  sleep,
} from "@mqb/sdk";
import { openClient } from "./client.ts";
import { type Config, modeOf } from "./config.ts";
import { decoder, encoder, withDecodedKeys } from "./convert.ts";
import type { Part } from "./framing.ts";
import { Schemas } from "./schemas.ts";

export const input = inputStage(async (config: Config, context: MiddlewareContext<InputCapabilities>) => {
  const { convert, close } = await openConverter(config, context);
  // A reconnect would lose the batch of a source that does not redeliver.
  if (context.below.redelivery === "none") return { ...retrying(convert, context), close };
  return { process: convert, close };
});

export const output = outputStage(async (config: Config, context) => {
  const { convert, close } = await openConverter(config, context);
  return { process: (batch, { signal }) => orAborted(convert(batch), signal), close };
});

async function openConverter(config: Config, context: OpenContext) {
  const client = await openClient(config, context);
  // Batches share the requests for schemas, so only closing aborts those.
  const closing = new AbortScope();
  const encodes = modeOf(config, context.side) === "encode";
  const schemas = new Schemas(client, config, { clock: context.clock, signal: closing.signal }, encodes);
  const decode = (part: Part) => decoder(schemas, config, context, client.target, part);
  const convertValues = encodes ? encoder(schemas, config, context, client.target) : decode("value");
  const convert = config.decode_key ? withDecodedKeys(convertValues, decode("key")) : convertValues;
  return {
    convert: async (batch: MessageBatch): Promise<StageResult> => (await convert(batch)).finish(),
    async close(): Promise<void> {
      closing.abort();
      await client.close();
    },
  };
}

/** Holds a batch while the registry fails, and reports the outage in the status. */
function retrying(convert: (batch: MessageBatch) => Promise<StageResult>, { clock, log }: OpenContext): Stage {
  let outage: string | undefined;
  return {
    async process(batch, { signal }) {
      const backoff = new Backoff({ initialMs: 100, maxMs: 10_000 });
      for (;;) {
        try {
          const converted = await convert(batch);
          outage = undefined;
          return converted;
        } catch (error) {
          if (signal.aborted) throw error;
          outage = describeError(error);
          log.warn(`${outage}; retrying`);
          await sleep(clock, backoff.next(), signal);
        }
      }
    },
    status: (inner) => (outage === undefined ? inner : { ...inner, healthy: false, error: outage }),
  };
}
