import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { command, jsonMessage } from "@mqb/bridge";
import { eventually, freePort } from "@mqb/testkit";
import { context, ROOT_CONTEXT, trace } from "@opentelemetry/api";
import { Kafka, logLevel } from "kafkajs";
import { expect, it, onTestFinished, vi } from "vitest";
import { tracedBridge } from "./traces.ts";

const variable = (name: string): string => process.env[`MQB_TEST_${name}`] ?? "";
const hex = (bytes: number): string => randomBytes(bytes).toString("hex");

interface Span {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId: string;
  readonly name: string;
  readonly attributes: { key: string; value: { stringValue?: string } }[];
}

function collectedSpans(traceId: string): Span[] {
  // The last line may be incomplete.
  const lines = readFileSync(variable("OTLP_FILE"), "utf8").split("\n").slice(0, -1);
  return lines
    .filter((line) => line.includes(traceId))
    .flatMap((line) => (JSON.parse(line) as { resourceSpans: { scopeSpans: { spans: Span[] }[] }[] }).resourceSpans)
    .flatMap(({ scopeSpans }) => scopeSpans.flatMap(({ spans }) => spans))
    .filter((span) => span.traceId === traceId);
}

it("exports one trace for a message that passes through each transport and a handler after it", async () => {
  vi.stubEnv("OTEL_EXPORTER_OTLP_ENDPOINT", variable("OTLP_URL"));
  vi.stubEnv("OTEL_BSP_SCHEDULE_DELAY", "50");
  onTestFinished(() => void vi.unstubAllEnvs());
  const { bridge } = await tracedBridge();

  const name = `trace${hex(6)}`;
  const admin = new Kafka({ brokers: [variable("KAFKA_URL")], logLevel: logLevel.NOTHING }).admin();
  await admin.createTopics({ topics: [{ topic: name, numPartitions: 1 }], waitForLeaders: false });
  await admin.disconnect();

  const httpPort = await freePort();
  const hops = [
    { system: "memory", uri: `memory://${name}` },
    { system: "kafka", uri: `kafka://${variable("KAFKA_URL")}/${name}`, options: { group_id: name } },
    { system: "nats", uri: `${variable("NATS_URL")}/${name}.a?stream=${name}`, destination: `${name}.a` },
    { system: "nats", uri: `${variable("NATS_URL")}/${name}?no_jetstream=true` },
    { system: "rabbitmq", uri: `${variable("RABBITMQ_URL")}?queue=${name}&no_declare_queue=false` },
    { system: "redis", uri: `${variable("REDIS_URL")}?stream=${name}` },
    {
      system: "http",
      uri: `http://127.0.0.1:${httpPort}`,
      options: { listen: true },
      destination: `localhost:${httpPort}`,
    },
    { system: "grpc", uri: `grpc://127.0.0.1:${await freePort()}/${name}`, options: { server_mode: true } },
    { system: "sled", uri: `sled:queue?tree=${name}` },
    { system: "dir_spool", uri: `spool:${name}` },
  ];

  const activeSpanIds: (string | undefined)[] = [];
  const handler = command(() => {
    activeSpanIds.push(trace.getActiveSpan()?.spanContext().spanId);
    return jsonMessage({ id: 1 });
  });
  for (const [index, { uri, options }] of [...hops.entries()].reverse()) {
    const to = hops[index + 1]?.uri ?? "null:";
    const route = { from: { uri, ...options }, steps: ["otel"], handler, to, startup_timeout_ms: 60_000 };
    await bridge.route(`hop${index}`, route as never).start();
  }

  const request = { traceId: hex(16), spanId: hex(8), traceFlags: 1 };
  await context.with(trace.setSpanContext(ROOT_CONTEXT, request), () =>
    bridge.send(`memory://${name}|otel`, { id: 1 }),
  );
  await eventually(() => collectedSpans(request.traceId).length === 1 + 3 * hops.length, "all spans of the trace");

  const spans = collectedSpans(request.traceId);
  const spanNamed = (spanName: string) => {
    const span = spans.find((candidate) => candidate.name === spanName);
    const attributes = span?.attributes.map(({ key, value }) => [key, value.stringValue] as const);
    return { ...span, attributes: Object.fromEntries(attributes ?? []) };
  };

  let parentSpanId: string | undefined = request.spanId;
  for (const [index, { system, destination = name }] of hops.entries()) {
    const attributes = { "messaging.system": system, "messaging.destination.name": destination };
    const send = spanNamed(index === 0 ? "direct send" : `hop${index - 1} send`);
    const receive = spanNamed(`hop${index} receive`);
    expect(send).toMatchObject({ parentSpanId, attributes });
    expect(receive).toMatchObject({ parentSpanId: send.spanId, attributes });

    parentSpanId = receive.spanId;
    expect(spanNamed(`hop${index} process`)).toMatchObject({ parentSpanId, attributes, spanId: activeSpanIds[index] });
  }
  expect(spanNamed("hop1 receive").attributes["messaging.consumer.group.name"]).toBe(name);
});
