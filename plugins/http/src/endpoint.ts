import { type ControlKey, defineEndpoint, hasTokens, type InputCapabilities, type OutputCapabilities } from "@mqb/sdk";
import { httpAddressOf } from "@mqb/sdk/commands";
import { checkHttp } from "./check.ts";
import { type HttpConfig, httpSchema } from "./config.ts";
import { copy, traits } from "./copy.ts";
import { probeHttp } from "./probe.ts";
import { bodyFormatOf } from "./sink/body.ts";
import { openSink } from "./sink/open.ts";
import { openSource, reserveSource } from "./source/open.ts";
import { METHOD, METHOD_HEADERS, PATH, PATH_HEADERS, QUERY, STATUS, TRAILER_PREFIX } from "./wire/headers.ts";

export const http = defineEndpoint<HttpConfig>({
  description: "An HTTP server that receives requests as messages, or a client that sends messages as requests",
  schema: httpSchema,
  check: checkHttp,
  commands: {
    identity: ({ url }) => httpAddressOf(url),
    copy,
    traits,
    // These methods change the resource that the message names.
    replayEffect: ({ method, url }) =>
      /^(?:PUT|PATCH|DELETE)$/i.test(method ?? "") && hasTokens(url) ? "overwrites" : undefined,
    examples: [
      {
        description: "Download a file; see `mqb describe download`",
        command: "mqb copy https://example.org/items.csv items.parquet",
      },
      {
        description: "Receive signed webhooks",
        command: 'mqb copy "http://0.0.0.0:8080/github?hmac_secret=$SECRET" hooks.jsonl',
      },
      { description: "POST each row", command: 'mqb copy orders.jsonl "$API/orders?bearer_token=$TOKEN"' },
      { description: "POST arrays of 100 rows", command: 'mqb copy orders.jsonl "$API/bulk#batch_size=100"' },
    ],
    probe: probeHttp,
  },
  reserve: reserveSource,
  children: ({ stream_response_to: to }, side) =>
    side === "output" && to !== undefined ? [{ path: "stream_response_to", side: "output", endpoint: to }] : [],
  input: {
    readOnly: "it would accept requests that are never delivered",
    capabilities: (config): Partial<InputCapabilities> => ({
      // The client receives an error status and retries.
      redelivery: config.fire_and_forget ? "none" : "durable",
      orderedCommit: false,
      replies: !config.fire_and_forget,
      stableIds: false,
      positions: "none",
      metadataKeys: ["*", "mqb.src.http_*"],
      bounded: false,
      listener: true,
      untrusted: !config.trust_metadata,
    }),
    hints: (config) => ({
      scaling: "shared",
      messaging: { destination: httpAddressOf(config.url).server },
      ...(config.fire_and_forget && { durableSetting: "fire_and_forget: false" }),
    }),
    open: openSource,
  },
  output: {
    capabilities: (config): OutputCapabilities => ({
      confirms: true,
      replies: config.stream_response_to === undefined && (bodyFormatOf(config) ?? "form") === "form",
      ordered: config.batch_concurrency === 1,
      keepsOrder: config.batch_concurrency === 1 ? "has batch_concurrency: 1" : undefined,
      ordersByKey: config.order_by_key,
      idempotent: false,
      // A handler can add a credential to any request, and then every header of a sender matters.
      guardedKeys: ["*"],
      ignoresKey: config.forward_headers !== true && !/mqb\./i.test(String(config.forward_headers)),
    }),
    // The path and the query of a URL can contain secrets.
    hints: ({ url, adaptive_concurrency: adaptive }, { routeInput }) => ({
      messaging: { destination: httpAddressOf(url).server },
      // Each batch ends with a wait for its slowest response, so many requests in flight need a larger one. A queue
      // would instead withhold those messages from its other readers.
      ...(adaptive != null && routeInput?.orderedCommit && { defaultBatchSize: 1024 }),
    }),
    open: openSink,
  },
});

const enabledBy = "`allow_override: true`, or an output without credentials that configures no path or query";

export const controlMetadata: readonly ControlKey[] = [
  { key: METHOD, effect: "selects the request method", enabledBy, hostileValue: "DELETE" },
  { key: PATH, effect: "selects the request path", enabledBy, hostileValue: "/admin" },
  { key: QUERY, effect: "selects the request query", enabledBy, hostileValue: "all=true" },
  ...METHOD_HEADERS.map((key) => ({
    key,
    effect: "replaces the method in some servers",
    enabledBy,
    hostileValue: "DELETE",
  })),
  ...PATH_HEADERS.map((key) => ({
    key,
    effect: "replaces the path in some servers",
    enabledBy,
    hostileValue: "/admin",
  })),
  { key: STATUS, effect: "sets the status of a reply to an HTTP client", hostileValue: "500" },
  { key: `${TRAILER_PREFIX}*`, effect: "adds a trailer to a reply to an HTTP client", hostileValue: "x" },
];
