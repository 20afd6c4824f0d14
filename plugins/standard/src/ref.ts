import { type CheckContext, defineEndpoint, type OpenContext } from "@mqb/sdk";
import * as z from "zod";
import { probeComposite } from "./composite.ts";
import { errors } from "./errors.ts";

export const refSchema = z
  .string({ error: "expected the name of a registered endpoint" })
  .min(1, { error: "expected the name of a registered endpoint" })
  .meta({ description: "The name of an endpoint that the host has registered.", examples: ["common_queue"] });

export type RefConfig = z.input<typeof refSchema>;

/**
 * Refers to an endpoint that the host has registered by name. It is validated like a nested endpoint: unknown names,
 * cycles and unsupported sides are startup errors. The middlewares of the `ref` wrap those of the endpoint.
 */
export const ref = defineEndpoint({
  description: "An endpoint that is registered under a name",
  schema: refSchema,
  effects: () => ({}),
  structural: true,
  preservesPayload: true,
  input: {
    capabilities: (_, context) => target(context)?.input ?? {},
    hints: (_, context) => target(context)?.hints ?? {},
    open: (name, context) => context.nested.openConsumer(resolveReference(name, context), name),
  },
  output: {
    capabilities: (_, context) => target(context)?.output ?? {},
    hints: (_, context) => target(context)?.hints ?? {},
    open: (name, context) => context.nested.openPublisher(resolveReference(name, context), name),
  },
  commands: { probe: probeComposite },
  children(name, side, references) {
    const endpoint = references.get(name);
    if (endpoint === undefined) throw errors.REF_UNKNOWN({ name, known: references.names() });
    return [{ path: name, side, endpoint }];
  },
});

function target({ children }: CheckContext) {
  return children[0];
}

function resolveReference(name: string, context: OpenContext): unknown {
  const endpoint = context.nested.reference(name);
  if (endpoint === undefined) throw errors.REF_UNKNOWN({ name, known: [] });
  return endpoint;
}
