import { defineMiddleware, isMap, type MiddlewareContext } from "@mqb/core/plugin";
import { ReconnectingPublisher } from "@mqb/sdk";
import { ResultCache } from "./cache.ts";
import { check } from "./check.ts";
import { type CacheSettings, type LookupSettings, lookupSchema } from "./config.ts";
import { lookupReceived } from "./consumer.ts";
import { openAll } from "./endpoints.ts";
import { Enricher, type Lookup } from "./enricher.ts";
import { parseInto } from "./into.ts";
import { Keys } from "./key.ts";
import { type ConfiguredLookup, pathOf, configuredLookups } from "./configured-lookups.ts";
import { lookupSent } from "./publisher.ts";
import { Requests } from "./request.ts";
import { Source } from "./source.ts";
import { compiler } from "./templates.ts";

export const lookup = defineMiddleware({
  description: "Queries other endpoints for each message and writes the results into the payload",
  schema: lookupSchema,
  async input(inner, settings, context) {
    const lookups = await openLookups(settings, context);
    return lookupReceived(inner, new Enricher(lookups, settings), lookups, context);
  },
  async output(inner, settings, context) {
    const lookups = await openLookups(settings, context);
    return lookupSent(inner, new Enricher(lookups, settings), lookups);
  },
  children: (settings) =>
    configuredLookups(settings).map((one) => ({ path: pathOf(one), side: "output", endpoint: one.settings.from })),
  check,
});

type Context = MiddlewareContext<unknown>;

/** Set in a dry run, in which endpoints record requests but do not respond. */
const DRY_RUN = "mqb:dry-run";

function openLookups(settings: LookupSettings, context: Context): Promise<readonly Lookup[]> {
  return openAll(
    configuredLookups(settings).map((one, i) => {
      const batchedReplies = context.children[i]?.hints?.batchedReplies ?? false;
      return openLookup(one, settings, context, batchedReplies);
    }),
  );
}

async function openLookup(
  one: ConfiguredLookup,
  { on_error, concurrency, timeout_ms }: LookupSettings,
  context: Context,
  batchedReplies: boolean,
): Promise<Lookup> {
  const { clock, session, log, route } = context;
  const relative = pathOf(one);
  const path = `${context.path}.${relative}`;
  const { into, from, cache } = one.settings;
  const compile = compiler(context, relative);
  const requests = new Requests(one.settings, compile);
  const keys = cache == null ? undefined : new Keys(cache.key, compile);
  const endpoint = withStatus(from);
  const open = () => context.openPublisher(endpoint, relative);
  const first = await open();
  const source = new Source({
    // The route does not see tolerated failures, so the endpoint must reconnect itself.
    publisher: on_error === "fail" ? first : new ReconnectingPublisher({ open, path, route, clock, log }, first),
    path,
    requests,
    batchedReplies,
    concurrency,
    timeoutMs: timeout_ms ?? undefined,
    isDryRun: context.local(DRY_RUN, () => false),
    cache: cache && keys && { results: kept(session, relative, cache), keys },
    clock,
  });
  return { into: parseInto(into), source };
}

/** Survives reconnects. */
function kept(session: Map<string, unknown>, relative: string, settings: CacheSettings): ResultCache {
  const key = `answers of ${relative}`;
  const cache = (session.get(key) as ResultCache | undefined) ?? new ResultCache(settings);
  session.set(key, cache);
  return cache;
}

/** Makes an http endpoint pass its status through, so that 404 is a result and not a failure. */
function withStatus(endpoint: unknown): unknown {
  if (!isMap(endpoint) || !isMap(endpoint["http"])) return endpoint;
  return { ...endpoint, http: { ...endpoint["http"], pass_through_status: true } };
}
