import { readFile } from "node:fs/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import { runTracedRoute } from "./route.ts";

const url = process.env["MQB_TEST_OTLP_URL"];

interface Export {
  readonly resourceSpans: { scopeSpans: { spans: { traceId: string; spanId: string }[] }[] }[];
}

it.skipIf(!url).each(["none", "gzip"])(
  "exports to the collector's receiver with compression %s",
  async (compression) => {
    vi.stubEnv("OTEL_EXPORTER_OTLP_ENDPOINT", url);
    vi.stubEnv("OTEL_EXPORTER_OTLP_COMPRESSION", compression);
    onTestFinished(() => void vi.unstubAllEnvs());
    const { traceparents } = await runTracedRoute();
    const lines = (await readFile(process.env["MQB_TEST_OTLP_FILE"]!, "utf8")).trim().split("\n");
    const received = lines
      .flatMap((line) => (JSON.parse(line) as Export).resourceSpans)
      .flatMap(({ scopeSpans }) => scopeSpans.flatMap(({ spans }) => spans))
      .map(({ traceId, spanId }) => `00-${traceId}-${spanId}-01`);
    expect(traceparents).toHaveLength(3);
    expect(received).toEqual(expect.arrayContaining(traceparents));
  },
);
