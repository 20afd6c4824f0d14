import { cp, readdir, readFile } from "node:fs/promises";
import { type Bridge, createBridge, createRegistry, type Route } from "@mqb/core";
import file from "@mqb/file";
import standard from "@mqb/standard";
import { eventually, TempDir } from "@mqb/testkit";
import { AssignerProtocol } from "kafkajs";
import { expect, it } from "vitest";
import { parse } from "yaml";
import plugin from "../src/index.ts";
import { ID_HEADER } from "../src/wire/names.ts";
import { createTopic, withAdmin } from "./admin.ts";
import { withoutRecordFields } from "./headers.ts";
import { produceRaw, rawBatches } from "./raw-batches.ts";
import { headerPairs, readAll, toRecordedBytes } from "./records.ts";
import { freshName, KAFKA_URL, withKafka } from "./server.ts";

/** Recorded runs of mq-bridge: what it read, wrote and committed. */
const vectors = new URL("./vectors/", import.meta.url);
const names = (await readdir(vectors)).sort();

type Value = string | null | { readonly b64: string } | { readonly fill: string; readonly len: number };

interface Operation {
  readonly op: string;
  readonly as?: string;
  readonly topic: string;
  readonly group: string;
  readonly partitions: number;
  readonly file: string;
  readonly n: number;
  readonly messages: readonly {
    readonly value: Value;
    readonly key?: Value;
    readonly partition?: number;
    readonly headers?: readonly (readonly [string, Value])[];
  }[];
}

interface Vector {
  readonly before: readonly Operation[];
  readonly during: readonly Operation[];
  readonly after: readonly Operation[];
  readonly outputs: Readonly<Record<string, { readonly expected: string }>>;
  readonly observed: { readonly exit_code: number };
}

/** The id of a message that has the tombstone marker and a payload, which mq-bridge discards. */
const TOMBSTONE_WITH_PAYLOAD = "0190aaaa000070008000000000000007";

/** `ours.json` marks a deliberate difference, which docs/compatibility.md also lists. */
interface Overrides extends Partial<Vector> {
  readonly why?: string;
  readonly expected?: unknown;
}

await withKafka(() => {
  it.each(names)("recorded run %s", async (name) => {
    const unique = freshName("v");
    await using dir = await TempDir.create();
    const source = new URL(`${name}/`, vectors);
    await cp(source, dir.path, { recursive: true });
    // Use unique topics and groups.
    const rename = (text: string): string =>
      text
        .replace(/\b((?:[vg]|nowhere)[45]\d\d[a-z]?)\b/g, `${unique}-$1`)
        .replace('"topic": "r"', `"topic": "${unique}-r"`);
    const overrides = JSON.parse(rename(await dir.read("ours.json").catch(() => "{}"))) as Overrides;
    const vector = { ...(JSON.parse(rename(await dir.read("vector.json"))) as Vector), ...overrides };
    const document = rename(await dir.read("config.yaml")).replaceAll("@KAFKA@", KAFKA_URL);
    const config = (parse(document) as Record<string, unknown>)["r"];
    const run = new Run(config, name.includes("default-topic") ? `${unique}-r` : "r", dir, unique);

    for (const operation of vector.before) await run.perform(operation);
    await run.start();
    for (const operation of vector.during) await run.perform(operation);
    expect(await run.end(), "exit code").toBe(vector.observed.exit_code);
    for (const operation of vector.after) await run.perform(operation);

    const recording = await readFile(new URL("expected.json", source), "utf8").catch(() => "{}");
    const recorded = overrides.expected ?? expectation(rename(recording));
    if (name.includes("kafka-to-kafka")) expectFaithfulCopy(recorded, vector);
    expect(JSON.parse(withoutIdPrefixes(JSON.stringify(run.observed)))).toEqual(
      JSON.parse(withoutIdPrefixes(JSON.stringify(recorded))),
    );
    for (const [output, { expected }] of Object.entries(vector.outputs)) {
      const [actual, want] = await Promise.all([
        dir.read(output).catch(() => ""),
        readFile(new URL(expected, source), "utf8"),
      ]);
      expect(lines(withoutIdPrefixes(actual)), output).toEqual(lines(withoutIdPrefixes(rename(want))));
    }
  });
});

/** Deliberate differences: the client id, no group join for a missing topic, repeated headers and tombstones. */
function expectation(text: string): unknown {
  const masked = text.replaceAll('"client_id": "rdkafka"', '"client_id": "mqb"');
  return JSON.parse(masked, (key, value: unknown) => {
    if (key === "timestamp_type") return undefined;
    const record = value as { value?: unknown; headers?: [string, string][] } | null;
    if (record?.value === null && record.headers?.some(([, text]) => text === TOMBSTONE_WITH_PAYLOAD))
      record.value = toRecordedBytes(Buffer.from("tomb"));
    if (key === "headers" && Array.isArray(value)) {
      // The metadata of one message has another id, which mq-bridge writes as a second header.
      const all = value as [string, string][];
      const hasTwoIds = all.filter(([name]) => name === ID_HEADER).length > 1;
      const pairs = all.filter(([name, text]) => !hasTwoIds || name !== ID_HEADER || text !== "f".repeat(32));
      if (pairs.some(([name, text]) => name === "r" && text === "2")) pairs.push(["r", "1"]);
      return pairs.sort((a, b) => (a[0] + a[1] < b[0] + b[1] ? -1 : 1));
    }
    return value;
  });
}

/** Adjusts the recording: mqb copies keys and values unchanged, does not use a 16-byte key as the id, and writes one id header. */
function expectFaithfulCopy(recorded: unknown, { before }: Vector): void {
  const { messages } = before.find(({ op }) => op === "kafka.produce")!;
  const { records } = recorded as { records: { key: unknown; value: unknown; headers: [string, string][] }[] };
  for (const [offset, record] of records.entries()) {
    const key = bytesOf(messages[offset]!.key ?? null);
    record.key = toRecordedBytes(key);
    record.value = toRecordedBytes(bytesOf(messages[offset]!.value));
    if (key?.length === 16) record.headers[0]![1] = offset.toString(16).padStart(32, "0");

    const [, forwardedId] = messages[offset]!.headers?.find(([name]) => name === ID_HEADER) ?? [];
    record.headers = record.headers.toSpliced(
      record.headers.findIndex(([name, value]) => name === ID_HEADER && value === forwardedId),
      forwardedId === undefined ? 0 : 1,
    );
  }
}

/** The upper half of a position id is the partition in mq-bridge, and a hash that includes the topic in mqb. */
function withoutIdPrefixes(text: string): string {
  return text.replace(/\b[\da-f]{8}-?[\da-f]{4}-?[\da-f]{4}(?=-?0000-?0{8}[\da-f]{4}\b)/g, "<PREFIX>");
}

/** Lines in any order between partitions, with their metadata sorted. */
function lines(text: string): unknown[] {
  const normalized = text.split("\n").map((line) => {
    if (!line.startsWith("{")) return line;
    const { metadata, ...rest } = JSON.parse(line) as { metadata?: Record<string, string> };
    const sorted = [...withoutRecordFields(Object.entries(metadata ?? {}))].sort(([a], [b]) => (a < b ? -1 : 1));
    return JSON.stringify({ ...rest, metadata: Object.fromEntries(sorted) });
  });
  return normalized.sort();
}

class Run {
  readonly observed: Record<string, unknown> = {};
  private readonly bridge: Bridge;
  private readonly route: Route | undefined;
  private readonly dir: TempDir;
  private readonly unique: string;
  private produced = 0;
  private failed = false;
  private stopped = false;
  private subscriberGroup: string | undefined;

  constructor(config: unknown, name: string, dir: TempDir, unique: string) {
    const unreachable = !JSON.stringify(config).includes(KAFKA_URL);
    this.dir = dir;
    this.unique = unique;
    this.bridge = createBridge({ registry: createRegistry([plugin, file, standard]), baseDir: dir.path });
    const timeout = { startup_timeout_ms: unreachable ? 100 : 30_000 };
    this.route = this.bridge.route(name, { ...timeout, ...(config as object) });
  }

  async start(): Promise<void> {
    await this.route!.start().catch(() => {
      this.failed = true;
    });
  }

  async end(): Promise<number> {
    if (this.failed) return 1;
    const { outcome } = await this.route!.done;
    return outcome === (this.stopped ? "stopped" : "completed") ? 0 : 1;
  }

  async perform(operation: Operation): Promise<void> {
    const { op, as, topic } = operation;
    switch (op) {
      case "kafka.create":
        return createTopic(topic, { numPartitions: operation.partitions });
      case "kafka.produce":
        this.produced += operation.messages.length;
        return produceValues(operation);
      case "sleep":
        return this.caughtUp();
      case "stop":
        this.stopped = true;
        return void (await this.route!.stop());
      case "wait_offset":
        return void (await eventually(async () => {
          const offsets = (await this.inspect({ ...operation, op: "kafka.offsets" })) as { offset: number }[];
          return offsets.some(({ offset }) => offset >= operation.n);
        }, "the commit"));
      case "wait_lines":
        return void (await eventually(
          async () => (await this.dir.read(operation.file).catch(() => "")).split("\n").length > operation.n,
          "the lines",
        ));
      default:
        this.observed[as!] = await this.inspect(operation);
    }
  }

  /** Replaces a recorded sleep: waits until the input has its partition and a group has handled every record. */
  private async caughtUp(): Promise<void> {
    await eventually(() => {
      const { input, accounting } = this.route!.status();
      const { assigned = [], mode } = (input?.details ?? {}) as { assigned?: string[]; mode?: string };
      const hasReceivedAll = mode === "subscriber" || accounting.received >= this.produced;
      return assigned.length > 0 && hasReceivedAll && accounting.inFlight === 0;
    }, "the route to catch up");
  }

  private async inspect({ op, topic, group }: Operation): Promise<unknown> {
    switch (op) {
      case "kafka.read":
        return (await readAll(topic)).map(({ partition, message: { offset, key, value, headers } }) => ({
          partition,
          offset: Number(offset),
          key: toRecordedBytes(key),
          value: toRecordedBytes(value),
          headers: headerPairs(headers)
            // mq-bridge does not write these dead-letter details.
            .filter(([name]) => !name.startsWith("mqb.dlq."))
            .map(([name, text]) => [name, mask(name, text)]),
          first_header: Object.keys(headers ?? {})[0] ?? null,
        }));
      case "kafka.topic":
        return describeTopic(topic);
      case "kafka.batches":
        return rawBatches(topic);
      case "kafka.offsets":
        return withAdmin(async (admin) => {
          const found = await admin.fetchOffsets({ groupId: group }).catch(() => []);
          return found.flatMap(({ topic: name, partitions }) =>
            partitions
              .map(({ partition, offset }) => ({ topic: name, partition, offset: Number(offset), metadata: null }))
              .sort((a, b) => a.partition - b.partition),
          );
        });
      case "kafka.groups":
        return this.groups();
      default:
        throw new Error(`${op} is not known`);
    }
  }

  private groups(): Promise<unknown[]> {
    return withAdmin(async (admin) => {
      const all = (await admin.listGroups()).groups.map(({ groupId }) => groupId);
      const candidates = all.filter((id) => id.includes(this.unique) || id.startsWith("event-sub-"));
      const { groups } = await admin.describeGroups(candidates);
      const relevant = groups.filter(
        ({ groupId, members }) =>
          groupId.includes(this.unique) ||
          groupId === this.subscriberGroup ||
          members.some(({ memberMetadata }) => memberMetadata.includes(this.unique)),
      );
      return relevant.map(({ groupId, state, protocol, members }) => {
        if (groupId.startsWith("event-sub-")) this.subscriberGroup = groupId;
        return {
          group: groupId.replace(/[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}/, "<UUID7>"),
          state: state.toUpperCase(),
          type: "CLASSIC",
          assignor: protocol,
          members: members.map(({ clientId, memberAssignment }) => ({
            client_id: clientId,
            instance: null,
            assigned: Object.entries(
              AssignerProtocol.MemberAssignment.decode(memberAssignment)?.assignment ?? {},
            ).flatMap(([name, numbers]) => numbers.map((number) => `${name}/${number}`)),
          })),
        };
      });
    });
  }
}

async function describeTopic(topic: string): Promise<unknown> {
  return withAdmin(async (admin) => {
    try {
      const { topics } = await admin.fetchTopicMetadata({ topics: [topic] });
      const { partitions } = topics[0]!;
      return { partitions: partitions.length, replication: partitions[0]!.replicas.length, topic_config: {} };
    } catch {
      return "no such topic";
    }
  });
}

async function produceValues({ topic, messages }: Operation): Promise<void> {
  for (const { value, key = null, partition = 0, headers = [] } of messages) {
    const record = {
      key: bytesOf(key),
      value: bytesOf(value),
      headers: headers.map(([name, text]) => [name, bytesOf(text)] as const),
    };
    await produceRaw(topic, partition, [record]);
  }
}

function bytesOf(value: Value): Buffer | null {
  if (value === null) return null;
  if (typeof value === "string") return Buffer.from(value);
  return "b64" in value ? Buffer.from(value.b64, "base64") : Buffer.alloc(value.len, value.fill);
}

function mask(header: string, value: string): string {
  if (header === "mq_bridge.dlq.error") return "<ERROR>";
  return header === "mq_bridge.dlq.timestamp_ms" ? "<MS>" : value;
}
