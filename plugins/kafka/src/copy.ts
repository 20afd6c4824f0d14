import { errors } from "@mqb/sdk";
import {
  type CopyDefinition,
  type CopyRequest,
  type CopySource,
  type Example,
  type RawConfig,
  withAbsoluteTimes,
} from "@mqb/sdk/commands";
import { withOptionFields } from "./options/fields.ts";
import { RECORD, SOURCE } from "./wire/names.ts";

export const examples: readonly Example[] = [
  { description: "Print a topic from its beginning", command: 'mqb copy "$KAFKA/orders" - --drain' },
  { description: "Print the newest five records", command: 'mqb copy "$KAFKA/orders" - --last 5' },
  { description: "Write a file, keyed by a field", command: 'mqb copy events.jsonl "$KAFKA/events?key=id"' },
  { description: "Copy a topic to another cluster", command: 'mqb copy "$KAFKA/orders" "$KAFKA2/orders" --drain' },
];

/** A copy reads like kcat, without a group, and writes records that look like those of a Java producer. */
export const copy: CopyDefinition = {
  source(raw, request) {
    const written = withAbsoluteTimes(withOptionFields(raw).config);
    if (written["topic"] == null)
      throw invalid("the source has no topic", "write kafka://host:9092/TOPIC, or a pattern such as /^orders-.*");
    const { last, resume } = request;
    if (last !== undefined && (written["offset"] ?? written["start_from"] ?? -last) !== -last)
      throw invalid("--last cannot be combined with start_from or offset", "remove one of them");
    if (resume && written["peek"] === true)
      throw invalid("--resume commits offsets, unlike a peek", "remove peek=true");
    const hasStart = written["offset"] != null || hasProperty(written["consumer_options"], "auto.offset.reset");
    const group = written["group_id"];
    const usesGroup = group != null && last === undefined && resume !== false;
    const commits = (usesGroup || resume === true) && !request.peek;
    const config = {
      ...(!hasStart && { start_from: "earliest" }),
      ...(!commits && { peek: true }),
      ...(request.peer.content === "envelopes" && { source_metadata: true }),
      ...(usesGroup ? written : withoutGroup(written)),
      ...(last !== undefined && written["offset"] == null && { start_from: -last }),
    };
    const described = describe(config, usesGroup ? `group "${group}"` : undefined, request);
    return { config, honorsLast: true, endsByDefault: written["until"] != null, ...described };
  },

  target(written, request) {
    const { peer, sameType } = request;
    const isFromKafka = sameType !== undefined;
    const topic = written["topic"] ?? sourceTopic(written, request);
    const isPlaced = ["key", "partition_key", "partition"].some((name) => written[name] != null);
    const hasPartitioner = hasProperty(written["producer_options"], "partitioner");
    const preservesPartition = isFromKafka && !isPlaced && !hasPartitioner && written["partitioner"] == null;
    const mayBeOld =
      written["timestamp"] != null || (peer.content === "envelopes" && written["preserve_timestamp"] !== false);
    return {
      config: {
        // Retention goes by the timestamp of a record, not by the time at which it was written.
        ...(mayBeOld && !isFromKafka && { retention_ms: -1 }),
        ...(!hasPartitioner && { partitioner: "murmur2_random" }),
        id_key: false,
        // Records without a key are spread at random, so only a single partition keeps the order of a file or table.
        ...(!isFromKafka && !isPlaced && { partitions: 1 }),
        ...(isFromKafka && { id_header: false, copy_topic_config: true }),
        ...(preservesPartition && { preserve_partition: true }),
        ...uncompressedByDefault(written),
        topic,
      },
      ...(written["topic"] == null &&
        !isFromKafka && { notice: "each record goes to the topic that it was saved from" }),
    };
  },

  deadLetter: (written) => ({ config: uncompressedByDefault(written) }),
};

/** Turns compression off unless a codec is set, because kafkajs consumers cannot read the long form's lz4 without a plugin. */
function uncompressedByDefault(written: RawConfig): RawConfig {
  const options = written["producer_options"] ?? [];
  const hasCodec = hasProperty(options, "compression.type") || hasProperty(options, "compression.codec");
  if (hasCodec || !Array.isArray(options)) return written;

  return { ...written, producer_options: [...(options as unknown[]), ["compression.type", "none"]] };
}

function describe(config: RawConfig, group: string | undefined, { resume }: CopyRequest): Omit<CopySource, "config"> {
  const ends = "the last record that existed at the start";
  const start = config["start_from"];
  const first = start === "earliest" ? "the oldest record" : "the configured position";
  if (group === undefined && resume !== true) return { starts: first, ends };
  const effect = `commits the offsets of ${group ?? "its own consumer group"}; the records stay in the topic`;
  return { starts: `the group's offsets, or else ${first}`, ends, effect };
}

/** A target without a topic keeps the names of the source's topics, also through a file of envelopes. */
function sourceTopic(written: RawConfig, { peer, sameType: source }: CopyRequest): string {
  if (peer.content === "envelopes") return `\${metadata:${RECORD.topic}}`;
  if (!source || brokersOf(source) === brokersOf(written))
    throw invalid("the target has no topic", "write kafka://host:9092/TOPIC");
  const { topic } = source;
  return typeof topic === "string" && !topic.startsWith("^") ? topic : `\${metadata:${SOURCE.topic}}`;
}

function withoutGroup({ group_id: _, ...rest }: RawConfig): RawConfig {
  const options = rest["consumer_options"];
  if (!Array.isArray(options)) return rest;
  return { ...rest, consumer_options: options.filter((pair) => !hasProperty([pair], "group.id")) };
}

function brokersOf(raw: RawConfig): unknown {
  const { config } = withOptionFields(raw);
  return config["url"] ?? config["brokers"];
}

function hasProperty(list: unknown, name: string): boolean {
  return Array.isArray(list) && list.some((pair: unknown) => Array.isArray(pair) && pair[0] === name);
}

function invalid(reason: string, hint: string): Error {
  return errors.INVALID_CONFIG({ target: "kafka", reason }, { hint });
}
