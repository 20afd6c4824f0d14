import {
  type CheckContext,
  type Diagnostic,
  defineEndpoint,
  isMqbError,
  type MessageEffects,
  type OpenContext,
} from "@mqb/sdk";
import { combineCapabilities, probeComposite } from "../structural/definition.ts";
import { openAll } from "../structural/lifecycle.ts";
import { destinationsOf, type SwitchSettings, switchSchema } from "./config.ts";
import { SwitchPublisher } from "./publisher.ts";
import { routerOf } from "./router.ts";

export const switchEndpoint = defineEndpoint({
  description: "Sends each message to one of several endpoints, by a metadata value or by expressions",
  schema: switchSchema,
  effects,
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

function effects(
  { metadata_key: key, when, default: fallback }: SwitchSettings,
  context: CheckContext,
): MessageEffects {
  if (key == null) return { selectsBy: (when ?? []).flatMap((item) => context.expressions().reads(item.if)) };
  // Without a default, every message that lacks the key would be discarded.
  return { selectsBy: [`metadata:${key}`], requires: fallback === undefined ? [`metadata:${key}`] : [] };
}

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
