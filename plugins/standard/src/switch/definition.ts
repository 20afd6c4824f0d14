import { type CheckContext, type Diagnostic, defineEndpoint, isMqbError, type OpenContext } from "@mqb/core/plugin";
import { combineCapabilities, probeComposite } from "../structural/definition.ts";
import { openAll } from "../structural/lifecycle.ts";
import { destinationsOf, type SwitchSettings, switchSchema } from "./config.ts";
import { SwitchPublisher } from "./publisher.ts";
import { routerOf } from "./router.ts";

export const switchEndpoint = defineEndpoint({
  description: "Sends each message to one of several endpoints, by a metadata value or by expressions",
  schema: switchSchema,
  structural: true,
  preservesPayload: true,
  output: {
    capabilities: (_, { children }) => combineCapabilities(children),
    open,
  },
  probe: probeComposite,
  children: destinationsOf,
  check,
});

async function open(settings: SwitchSettings, context: OpenContext): Promise<SwitchPublisher> {
  const { route, clock, log, draining } = context;
  const router = routerOf(settings, () => context.expressions());
  const children = destinationsOf(settings);
  const opened = await openAll(children.map(({ endpoint, path }) => context.openPublisher(endpoint, path)));
  const destinations = new Map(children.map(({ path }, index) => [[path].flat().join("."), opened[index]!]));
  return new SwitchPublisher({ router, destinations, route, clock, log, draining });
}

/** Compiles every expression and reports errors at its configuration path. */
function check({ when }: SwitchSettings, context: CheckContext): Diagnostic[] {
  return (when ?? []).flatMap((item, index): Diagnostic[] => {
    try {
      context.expressions().predicate(item.if);
      return [];
    } catch (error) {
      if (!isMqbError(error)) throw error;
      const { code, message, hint } = error;
      return [{ level: "error", path: ["when", index, "if"], code, message, ...(hint === undefined ? {} : { hint }) }];
    }
  });
}
