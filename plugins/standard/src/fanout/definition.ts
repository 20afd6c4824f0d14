import { defineEndpoint, type OpenContext } from "@mqb/sdk";
import { combineCapabilities, probeComposite } from "../structural/definition.ts";
import { openAll } from "../structural/lifecycle.ts";
import { AcceptedCache } from "./accepted-cache.ts";
import { fanoutSchema } from "./config.ts";
import { FanoutPublisher } from "./publisher.ts";

export const fanout = defineEndpoint({
  description: "Sends every message to each of several endpoints",
  schema: fanoutSchema,
  effects: () => ({}),
  structural: true,
  preservesPayload: true,
  output: {
    capabilities: (_, { children }) => combineCapabilities(children),
    async open(legs, context) {
      const { route, clock, log } = context;
      const opened = await openAll(legs.map((leg, index) => context.openPublisher(leg, `[${index}]`)));
      return new FanoutPublisher({ legs: opened, accepted: acceptedCache(context), route, clock, log });
    },
  },
  probe: probeComposite,
  children: (legs) => legs.map((endpoint, index) => ({ path: `[${index}]`, side: "output", endpoint })),
});

const CACHE_KEY = "fanout accepted";

/** Survives reconnects, which cause redeliveries. */
function acceptedCache({ session }: OpenContext): AcceptedCache {
  const accepted = (session.get(CACHE_KEY) as AcceptedCache | undefined) ?? new AcceptedCache();
  session.set(CACHE_KEY, accepted);
  return accepted;
}
