// vectors.json holds recordings of mq-bridge 1.2.0 against Mosquitto. Long runs of one character are abbreviated.
import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { eventually } from "@mqb/testkit";
import type { IPublishPacket, MqttClient } from "mqtt";
import { expect, it, onTestFinished } from "vitest";
import { main, peer, unique } from "./broker.ts";
import { testBridge } from "./routes.ts";

type Bytes = string | { b64?: string; fill?: string; len?: number; json_envelope?: object };
interface Recorded {
  topic: string;
  payload: Bytes;
  qos?: 0 | 1 | 2;
  retain?: boolean;
  properties?: {
    UserProperty?: [string, string][];
    ResponseTopic?: string;
    CorrelationData?: Bytes;
    ContentType?: string;
    PayloadFormatIndicator?: number;
    MessageExpiryInterval?: number;
  };
}
interface Vector {
  name: string;
  route: { exit_on_empty?: boolean; input: { mqtt?: object } };
  input?: string;
  collect?: string;
  before: Recorded[];
  during: Recorded[];
  received?: Recorded[];
  lines?: string;
}

const text = readFileSync(new URL("vectors.json", import.meta.url), "utf8")
  .replace(/@REPEAT (.) (\d+)@/g, (_, character: string, count: string) => character.repeat(Number(count)))
  .replaceAll('"url": "mqtt://@MQTT@"', JSON.stringify(main).slice(1, -1))
  .replace(/(?<=")v\d{3}r?(?=[/"\\])|(?<="client_id": ")[^"]+/g, `${unique()}-$&`);
const vectors = JSON.parse(text) as Vector[];

/** mq-bridge resends these batches forever. The value is the number of messages that must arrive. */
const NEVER_ENDED: Record<string, number> = { "503": 3, "531": 3 };

const MASKS: Record<string, string> = {
  "mq_bridge.dlq.error": "<ERROR>",
  "mq_bridge.dlq.route": "r",
  "mq_bridge.dlq.timestamp_ms": "<MS>",
};

it.each(vectors)("$name", async (vector) => {
  const folder = mkdtempSync(join(tmpdir(), "mqb-mqtt-"));
  const client = await peer(main);
  onTestFinished(async () => {
    for (const { topic } of vector.before) await client.publishAsync(topic, "", { retain: true });
    await client.endAsync();
    rmSync(folder, { recursive: true });
  });
  writeFileSync(join(folder, "input.jsonl"), vector.input ?? "");
  const received: IPublishPacket[] = [];
  client.on("message", (_topic, _payload, packet) => received.push(packet));
  if (vector.collect) await client.subscribeAsync(vector.collect, { qos: 2 });
  for (const message of vector.before) await publish(client, message);

  const name = unique();
  const config = { ...vector.route, exit_on_empty: !vector.route.input.mqtt };
  const isOffline = vector.name.includes("persistent-session");
  if (isOffline) await (await testBridge(folder).start(name, config)).stop();
  if (isOffline) for (const message of vector.during) await publish(client, message);
  const route = await testBridge(folder).start(name, config);
  if (!isOffline) for (const message of vector.during) await publish(client, message);

  const count = NEVER_ENDED[vector.name.slice(0, 3)] ?? vector.received?.length ?? 0;
  // mq-bridge subscribes twice and therefore receives retained messages twice.
  const lines = [...new Set(vector.lines?.trim().split("\n"))];
  const out = join(folder, "out.jsonl");
  const written = () => (existsSync(out) ? readFileSync(out, "utf8").split("\n").slice(0, -1) : []);
  await eventually(() => received.length >= count && written().length >= lines.length, "all messages", 30_000);
  await (config.exit_on_empty ? route.done : route.stop());

  expect(received).toHaveLength(count);
  if (vector.received) expect(received.map(describePacket)).toEqual(vector.received.map(normalize));
  // Mosquitto may deliver a message ahead of an earlier one that has a higher QoS.
  const actual = written().map((line) => JSON.parse(line, withoutRestoration) as unknown);
  expect(actual).toHaveLength(lines.length);
  expect(actual).toEqual(expect.arrayContaining(lines.map(unmask)));
});

/** mq-bridge does not read the properties that `mqb.mqtt.*` holds. */
function withoutRestoration(key: string, value: unknown): unknown {
  if (key.startsWith("mqb.mqtt.")) return undefined;
  return key === "metadata" && Object.keys(value as object).length === 0 ? undefined : value;
}

function toBuffer(bytes: Bytes): Buffer {
  if (typeof bytes === "string") return Buffer.from(bytes);
  return bytes.fill ? Buffer.alloc(bytes.len!, bytes.fill) : Buffer.from(bytes.b64!, "base64");
}

async function publish(client: MqttClient, { topic, payload, qos = 1, retain = false, properties = {} }: Recorded) {
  const user: Record<string, string[]> = {};
  for (const [name, value] of properties.UserProperty ?? []) (user[name] ??= []).push(value);
  const { ResponseTopic, CorrelationData, ContentType, PayloadFormatIndicator, MessageExpiryInterval } = properties;
  await client.publishAsync(topic, toBuffer(payload), {
    qos,
    retain,
    properties: {
      ...(properties.UserProperty && { userProperties: user }),
      ...(ResponseTopic && { responseTopic: ResponseTopic }),
      ...(CorrelationData && { correlationData: toBuffer(CorrelationData) }),
      ...(ContentType && { contentType: ContentType }),
      ...(PayloadFormatIndicator && { payloadFormatIndicator: true }),
      ...(MessageExpiryInterval && { messageExpiryInterval: MessageExpiryInterval }),
    },
  });
}

function describePacket({ topic, qos, retain, payload, properties = {} }: IPublishPacket): unknown {
  const { userProperties = {}, responseTopic, correlationData } = properties;
  // mq-bridge does not write the `mqb.dlq.*` details.
  const pairs = Object.entries(userProperties)
    .filter(([name]) => !name.startsWith("mqb.dlq."))
    .flatMap(([name, values]) =>
      [values]
        .flat()
        .map((value) => [name, MASKS[name] ?? value.replace(/^(?!0190aaaa|f{32})[0-9a-f]{32}$/, "<HEX-UUID7>")]),
    );
  const correlation = correlationData && { b64: correlationData.toString("base64") };
  const user = pairs.map((pair) => pair.join("=")).sort();
  return { topic, qos, retain, payload: describePayload(payload as Buffer), responseTopic, correlation, user };
}

function describePayload(bytes: Buffer): unknown {
  if (bytes.length > 4096) return { len: bytes.length, sha256: createHash("sha256").update(bytes).digest("hex") };
  if (!bytes.toString().startsWith('{"message_id":"')) return { b64: bytes.toString("base64") };
  return { json_envelope: JSON.parse(bytes.toString()) as unknown, spaces: false };
}

function normalize({ properties = {}, ...rest }: Recorded): unknown {
  // mq-bridge repeats an identical id property; mqb writes it once.
  const user = [...new Set(properties.UserProperty?.map((pair) => pair.join("=")))].sort();
  return { ...rest, responseTopic: properties.ResponseTopic, correlation: properties.CorrelationData, user };
}

function unmask(line: string): unknown {
  return JSON.parse(line, (_key, value: unknown): unknown => (value === "<UUID7>" ? expect.any(String) : value));
}
