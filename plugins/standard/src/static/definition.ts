import {
  type CheckContext,
  type Diagnostic,
  defineEndpoint,
  type InputCapabilities,
  isMqbError,
  type OpenContext,
  type OutputCapabilities,
  systemClock,
} from "@mqb/sdk";
import { bodyTemplate } from "./body.ts";
import { type StaticSettings, staticSchema } from "./config.ts";
import { StaticConsumer } from "./consumer.ts";
import { staticPublisher } from "./publisher.ts";

export const staticEndpoint = defineEndpoint({
  description: "A fixed message, rendered from a template",
  schema: staticSchema,
  structural: true,
  input: {
    capabilities: ({ body, metadata }): Partial<InputCapabilities> => ({
      redelivery: "durable",
      orderedCommit: false,
      replies: false,
      stableIds: false,
      positions: "none",
      metadataKeys: ["mq_bridge.*", ...Object.keys(metadata)],
      volatile: body.includes("${") ? ["payload"] : [],
      bounded: true,
      advances: false,
    }),
    open(config, context) {
      // A source never encodes the body; `raw` only applies to replies.
      const template = bodyTemplate(config, { encode: false, clock: context.clock, counter: counterOf(context) });
      return new StaticConsumer(template, config, {
        once: context.draining,
        delivered: context.session.has(DELIVERED),
        settled: () => context.session.set(DELIVERED, true),
      });
    },
  },
  output: {
    capabilities: (): OutputCapabilities => ({
      confirms: true,
      replies: true,
      ordered: false,
      idempotent: false,
      readOnly: true,
    }),
    hints: () => ({ batchedReplies: true }),
    open(config, context) {
      const options = { encode: !config.raw, clock: context.clock, counter: counterOf(context) };
      return staticPublisher(bodyTemplate(config, options), config);
    },
  },
  check,
  probe: async () => [
    { check: "reachable", ok: true, detail: "no connection is needed: the message is generated locally" },
  ],
});

const DELIVERED = "static delivered";
const COUNTER = "static counter";

/** The counter survives reconnects. */
function counterOf({ session }: OpenContext): { next: number } {
  const counter = (session.get(COUNTER) as { next: number } | undefined) ?? { next: 0 };
  session.set(COUNTER, counter);
  return counter;
}

function check(config: StaticSettings, { side }: CheckContext): Diagnostic[] {
  try {
    bodyTemplate(config, { encode: side === "output" && !config.raw, clock: systemClock, counter: { next: 0 } });
    return [];
  } catch (error) {
    if (!isMqbError(error)) throw error;
    const { code, message, hint } = error;
    return [{ level: "error", path: [], code, message, ...(hint === undefined ? {} : { hint }) }];
  }
}
