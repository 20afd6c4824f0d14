import { definePlugin } from "@mqb/core/plugin";
import { testMiddleware } from "@mqb/testkit";
import { describe, it } from "vitest";
import plugin from "../src/index.ts";
import { tracedConsumer, tracedPublisher } from "../src/middleware.ts";
import { SpanRecorder } from "./support.ts";

const { otel } = plugin.middlewares!;
const recorded = new SpanRecorder();

// Without a provider, the middleware is omitted from the chain.
testMiddleware({ describe, it }, { plugin, middleware: "otel", config: {} });

for (const spans of ["message", "batch"] as const) {
  const traced = definePlugin({
    ...plugin,
    middlewares: {
      otel: {
        ...otel!,
        input: (inner) => tracedConsumer(inner, recorded.tracing, spans),
        output: (inner) => tracedPublisher(inner, recorded.tracing, spans),
      },
    },
  });
  testMiddleware({ describe, it }, { plugin: traced, middleware: "otel", config: { spans }, transforms: true });
}
