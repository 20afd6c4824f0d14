import { type CheckContext, defineEndpoint, type OpenContext } from "@mqb/core/plugin";
import * as z from "zod";
import { errors } from "../errors.ts";
import { probeNothing } from "../structural/probe.ts";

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
  structural: true,
  preservesPayload: true,
  input: {
    capabilities: (_, context) => only(context)?.input ?? {},
    hints: (_, context) => only(context)?.hints ?? {},
    open: (name, context) => context.openConsumer(lookUp(name, context), name),
  },
  output: {
    capabilities: (_, context) => only(context)?.output ?? {},
    hints: (_, context) => only(context)?.hints ?? {},
    open: (name, context) => context.openPublisher(lookUp(name, context), name),
  },
  probe: probeNothing,
  children(name, side, references) {
    const endpoint = references.get(name);
    if (endpoint === undefined) throw errors.REF_UNKNOWN({ name, known: references.names() });
    return [{ path: name, side, endpoint }];
  },
});

function only({ children }: CheckContext) {
  return children[0];
}

function lookUp(name: string, context: OpenContext): unknown {
  const endpoint = context.reference(name);
  if (endpoint === undefined) throw errors.REF_UNKNOWN({ name, known: [] });
  return endpoint;
}
