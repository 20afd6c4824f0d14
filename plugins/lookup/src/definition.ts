import { formatPath } from "@mqb/json";
import {
  type CheckContext,
  defineMiddleware,
  isMap,
  type MessageEffects,
  type MiddlewareContext,
  payloadPart,
  ReconnectingPublisher,
} from "@mqb/sdk";
import { ResultCache } from "./cache.ts";
import { check } from "./check.ts";
import { LookupClient } from "./client.ts";
import {
  type CacheSettings,
  type ConfiguredLookup,
  configuredLookups,
  type LookupSettings,
  lookupSchema,
  pathOf,
} from "./config.ts";
import { lookupConsumer } from "./consumer.ts";
import { openAll } from "./endpoints.ts";
import { Enricher, type Lookup } from "./enricher.ts";
import { parseInto } from "./into.ts";
import { CacheKey } from "./key.ts";
import { lookupPublisher } from "./publisher.ts";
import { RequestBuilder } from "./request.ts";
import { compiler } from "./templates.ts";

export const lookup = defineMiddleware({
  description: "Queries other endpoints for each message and writes the results into the payload",
  schema: lookupSchema,
  readOnly: true,
  effects,
  async input(inner, settings, context) {
    const lookups = await openLookups(settings, context);
    return lookupConsumer(inner, new Enricher(lookups, settings), lookups, context);
  },
  async output(inner, settings, context) {
    const lookups = await openLookups(settings, context);
    return lookupPublisher(inner, new Enricher(lookups, settings), lookups, context);
  },
  children: (settings) =>
    configuredLookups(settings).map((configured) => ({
      path: pathOf(configured),
      side: "output",
      endpoint: configured.settings.from,
    })),
  check,
});

function effects(settings: LookupSettings, { children }: CheckContext): MessageEffects {
  const paths = configuredLookups(settings).map((configured) => parseInto(configured.settings.into));
  const keys = ["found", "error", ...paths.map((path) => `${formatPath(path)}.found`)];
  const parts = [...paths.map(payloadPart), ...keys.map((key) => `metadata:lookup.${key}`)];
  const writer = children.find((child) => !child.output?.readOnly);
  return {
    writes: Object.fromEntries(parts.map((part) => [part, ["generated"]])),
    hazard: writer && {
      reason: `repeats its request to "${writer.type}", which may change something`,
      remedy: "look up with a read-only query",
    },
  };
}

type Context = MiddlewareContext<unknown>;

function openLookups(settings: LookupSettings, context: Context): Promise<readonly Lookup[]> {
  return openAll(
    configuredLookups(settings).map((configured, i) => {
      const batchedReplies = context.children[i]?.hints?.batchedReplies ?? false;
      return openLookup(configured, settings, context, batchedReplies);
    }),
  );
}

async function openLookup(
  configured: ConfiguredLookup,
  { on_error, concurrency, timeout_ms }: LookupSettings,
  context: Context,
  batchedReplies: boolean,
): Promise<Lookup> {
  const { clock, session, log, route } = context;
  const relative = pathOf(configured);
  const path = `${context.path}.${relative}`;
  const { into, from, cache } = configured.settings;
  const compile = compiler(context, relative);
  const requests = new RequestBuilder(configured.settings, compile);
  const keys = cache == null ? undefined : new CacheKey(cache.key, compile);
  const endpoint = withStatus(from);
  const open = () => context.openPublisher(endpoint, relative);
  const first = await open();
  const toleratesOutages = on_error === "write_null" || on_error === "leave_out";
  const client = new LookupClient({
    // The route does not see tolerated failures, so the endpoint must reconnect itself.
    publisher: toleratesOutages ? new ReconnectingPublisher({ open, path, route, clock, log }, first) : first,
    path,
    requests,
    batchedReplies,
    concurrency,
    timeoutMs: timeout_ms ?? undefined,
    isDryRun: context.readOnly === true,
    cache: cache && keys && { results: getCache(session, relative, cache), keys },
    clock,
  });
  return { into: parseInto(into), client };
}

/** Survives reconnects. */
function getCache(session: Map<string, unknown>, relative: string, settings: CacheSettings): ResultCache {
  const key = `results of ${relative}`;
  const cache = (session.get(key) as ResultCache | undefined) ?? new ResultCache(settings);
  session.set(key, cache);
  return cache;
}

/** Makes an http endpoint pass its status through, so that 404 is a result and not a failure. */
function withStatus(endpoint: unknown): unknown {
  if (!isMap(endpoint) || !isMap(endpoint["http"])) return endpoint;
  return { ...endpoint, http: { ...endpoint["http"], pass_through_status: true } };
}
