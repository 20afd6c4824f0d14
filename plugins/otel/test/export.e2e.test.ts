import { once } from "node:events";
import { createServer, type IncomingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import * as api from "@opentelemetry/api";
import protobuf from "protobufjs";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { runTracedRoute } from "./route.ts";
import { SpanRecorder } from "./support.ts";

/** The fields of `ExportTraceServiceRequest` that the tests read. */
const ExportRequest = protobuf
  .parse(`syntax = "proto3";
    message Request { repeated ResourceSpans resource_spans = 1; }
    message ResourceSpans { Resource resource = 1; repeated ScopeSpans scope_spans = 2; }
    message Resource { repeated KeyValue attributes = 1; }
    message KeyValue { string key = 1; AnyValue value = 2; }
    message AnyValue { string string_value = 1; }
    message ScopeSpans { repeated Span spans = 2; }
    message Span { bytes trace_id = 1; bytes span_id = 2; bytes parent_span_id = 4; string name = 5; }`)
  .root.lookupType("Request");

interface Span {
  readonly traceId: Buffer;
  readonly spanId: Buffer;
  readonly parentSpanId: Buffer;
  readonly name: string;
}

interface ResourceSpans {
  readonly resource: { attributes: { key: string; value: { stringValue: string } }[] };
  readonly scopeSpans: { spans: Span[] }[];
}

/** Starts an OTLP/HTTP receiver and points `OTEL_EXPORTER_OTLP_ENDPOINT` at it. */
async function startReceiver(status = 200) {
  const requests: { url: string | undefined; headers: IncomingHttpHeaders }[] = [];
  const resource: Record<string, string> = {};
  const spans: Span[] = [];
  const server = createServer((request, response) => {
    void buffer(request).then((body) => {
      requests.push({ url: request.url, headers: request.headers });
      for (const one of ExportRequest.toObject(ExportRequest.decode(body))["resourceSpans"] as ResourceSpans[]) {
        for (const { key, value } of one.resource.attributes) resource[key] = value.stringValue;
        spans.push(...one.scopeSpans.flatMap((scope) => scope.spans));
      }
      response.writeHead(status, { connection: "close" }).end();
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  vi.stubEnv("OTEL_EXPORTER_OTLP_ENDPOINT", url);
  return { url, requests, resource, spans };
}

afterEach(() => {
  api.trace.disable();
  api.context.disable();
  vi.unstubAllEnvs();
});

describe("OTLP export", () => {
  it("flushes all spans before the route is done", async () => {
    const { requests, resource, spans } = await startReceiver();
    vi.stubEnv("OTEL_BSP_SCHEDULE_DELAY", "3600000");
    const { traceparents } = await runTracedRoute();
    expect(requests).toMatchObject([{ url: "/v1/traces", headers: { "content-type": "application/x-protobuf" } }]);
    expect(resource["service.name"]).toBe("mq-bridge-app");
    const sends = spans.filter(({ name }) => name === "orders send");
    const receives = spans.filter(({ name }) => name === "orders receive");
    expect(sends.map((span) => `00-${span.traceId.toString("hex")}-${span.spanId.toString("hex")}-01`)).toEqual(
      traceparents,
    );
    expect(sends.map((span) => span.parentSpanId)).toEqual(receives.map((span) => span.spanId));
  });

  it("honors the variables for the traces endpoint, headers and resource", async () => {
    const { url, requests, resource } = await startReceiver();
    vi.stubEnv("OTEL_EXPORTER_OTLP_ENDPOINT", "");
    vi.stubEnv("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", `${url}/custom`);
    vi.stubEnv("OTEL_EXPORTER_OTLP_HEADERS", "x-tenant=a");
    vi.stubEnv("OTEL_SERVICE_NAME", "billing");
    vi.stubEnv("OTEL_RESOURCE_ATTRIBUTES", "region=eu");
    await runTracedRoute();
    expect(requests[0]).toMatchObject({ url: "/custom", headers: { "x-tenant": "a" } });
    expect(resource).toMatchObject({ "service.name": "billing", region: "eu" });
  });

  it("honors OTEL_TRACES_SAMPLER", async () => {
    const { spans } = await startReceiver();
    vi.stubEnv("OTEL_TRACES_SAMPLER", "always_off");
    expect((await runTracedRoute()).traceparents[0]).toMatch(/-00$/);
    expect(spans).toEqual([]);
  });

  it.each([
    ["OTEL_SDK_DISABLED", "true"],
    ["OTEL_TRACES_EXPORTER", "none"],
    ["OTEL_EXPORTER_OTLP_ENDPOINT", ""],
  ])("leaves messages unchanged with %s=%s", async (name, value) => {
    const { spans } = await startReceiver();
    vi.stubEnv(name, value);
    const { traceparents, log } = await runTracedRoute();
    expect([spans, traceparents]).toEqual([[], [undefined, undefined, undefined]]);
    expect(log.at("info").join()).toContain("tracing is off");
  });

  it("rejects a protocol that it cannot export", async () => {
    await startReceiver();
    vi.stubEnv("OTEL_EXPORTER_OTLP_PROTOCOL", "grpc");
    await expect(runTracedRoute()).rejects.toThrow('"grpc" is not supported');
  });

  it("logs a failed export without failing the route", async () => {
    await startReceiver(401);
    expect((await runTracedRoute()).log.at("warn")).toEqual([expect.stringContaining("failed to export spans")]);
  });

  it("uses the application's provider instead, and does not shut it down", async () => {
    const { spans } = await startReceiver();
    await using recorder = new SpanRecorder();
    api.trace.setGlobalTracerProvider(recorder.provider);
    await runTracedRoute();
    api.trace.getTracer("app").startSpan("later").end();
    expect(recorder.spans).toHaveLength(7);
    expect(spans).toEqual([]);
  });
});
