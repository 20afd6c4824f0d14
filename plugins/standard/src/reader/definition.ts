import { defineEndpoint, type EndpointConfig, type OutputCapabilities } from "@mqb/sdk";
import * as z from "zod";
import { probeComposite } from "../structural/definition.ts";
import { ReaderPublisher } from "./publisher.ts";

const readerSchema = z
  .unknown()
  .refine((value) => value !== undefined, { error: "expected an endpoint" })
  .meta({
    description: "The endpoint to read, with its own middlewares.",
    examples: [{ memory: { topic: "queue" } }],
    "x-mqb-endpoint": "input",
  });

export type ReaderConfig = EndpointConfig<"input">;

export const reader = defineEndpoint({
  description: "Replies to each message with the next message of a source, which is acknowledged immediately",
  schema: readerSchema,
  structural: true,
  output: {
    capabilities: (): OutputCapabilities => ({
      confirms: true,
      replies: true,
      ordered: false,
      idempotent: false,
    }),
    async open(endpoint, context) {
      // In a drain, an unbounded source must end too.
      const source = await context.openConsumer(endpoint, "", { draining: context.draining });
      const { clock, path } = context;
      return new ReaderPublisher({
        source,
        reads: () => context.accounting.source.reads,
        clock,
        path: `${path}.reader`,
      });
    },
  },
  probe: probeComposite,
  children: (endpoint) => [{ path: "", side: "input", endpoint }],
});
