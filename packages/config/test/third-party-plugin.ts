import {
  defineEndpoint,
  defineMiddleware,
  definePlugin,
  type EndpointDefinition,
  type OpenContext,
  type Plugin,
} from "@mqb/core/plugin";
import * as z from "zod";
import type { ProbeContext } from "@mqb/sdk/commands";

/** Runs instead of opening or probing an endpoint. */
export type Opened = (config: unknown, context: OpenContext | ProbeContext) => never;

/** The custom endpoints and middleware that examples refer to. They can be validated, but not opened. */
export function thirdPartyPlugin(opened: Opened = cannotOpen): Plugin {
  const endpoint = (schema: z.ZodType) =>
    defineEndpoint<unknown>({
      description: "",
      schema,
      commands: { probe: async (config, context) => opened(config, context) },
      input: {
        capabilities: () => ({ redelivery: "durable", orderedCommit: false, stableIds: true }),
        open: opened,
      },
      output: { capabilities: () => ({ confirms: true, ordered: false }), open: opened },
    }) as EndpointDefinition;
  const broker = z.strictObject({
    url: z.string(),
    username: z.string().nullish(),
    password: z.string().meta({ secret: true }).nullish(),
  });
  return definePlugin({
    name: "third-party",
    apiVersion: 2,
    endpoints: { my_sink: endpoint(z.unknown()), pulsar: endpoint(z.unknown()), my_broker: endpoint(broker) },
    middlewares: {
      my_enricher: defineMiddleware<unknown>({
        description: "",
        schema: z.unknown(),
        input: cannotOpen,
        output: cannotOpen,
      }),
    },
  });
}

function cannotOpen(): never {
  throw new Error("this plugin cannot be opened");
}
