import { defineEndpoint, type InputCapabilities, type OutputCapabilities } from "@mqb/sdk";
import { checkHttp } from "./check.ts";
import { type HttpConfig, httpSchema } from "./config.ts";
import { probeHttp } from "./probe.ts";
import { openSink } from "./sink/open.ts";
import { GUARDED_KEYS } from "./sink/overrides.ts";
import { openSource, reserveSource } from "./source/open.ts";

export const http = defineEndpoint<HttpConfig>({
  description: "An HTTP server that receives requests as messages, or a client that sends messages as requests",
  schema: httpSchema,
  check: checkHttp,
  probe: probeHttp,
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
      ...(config.fire_and_forget && { durableSetting: "fire_and_forget: false" }),
    }),
    open: openSource,
  },
  output: {
    capabilities: (config): OutputCapabilities => ({
      confirms: true,
      replies: config.stream_response_to === undefined,
      ordered: false,
      idempotent: false,
      ...(!config.allow_override && { guardedKeys: GUARDED_KEYS }),
    }),
    open: openSink,
  },
});
