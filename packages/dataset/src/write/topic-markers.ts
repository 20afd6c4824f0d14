import { nameHash, type PartRange } from "@mqb/formats";
import { errors, type MessageBatch, type Metadata, StoredFormat } from "@mqb/sdk";
import { STATE_FOLDER } from "../bucket.ts";
import type { Storage } from "./storage.ts";

const FORMAT = new StoredFormat(1);

const TOPIC = "mqb.src.kafka_topic";
const TOPIC_ID = "mqb.src.kafka_topic_id";

/**
 * Records which Kafka topic the part files came from. Their names have only the topic's name and offsets, as in mq-bridge, so
 * the records of a recreated topic would look like a replay.
 *
 * A marker is an empty object whose key ends with the topic id, so the listing of the parts finds it without a read.
 */
export class TopicMarkers {
  private readonly storage: Storage;
  private readonly prefix: string;
  private readonly keys = new Set<string>();

  constructor(storage: Storage) {
    this.storage = storage;
    this.prefix = `${storage.root}${STATE_FOLDER}topic-`;
  }

  /** Called with each key of the listing. */
  addListed(key: string): void {
    if (key.startsWith(this.prefix)) this.keys.add(key);
  }

  /**
   * Stores a marker for each topic of a batch that has none.
   * @throws A `config` error if the part files are of another topic with the same name.
   */
  async claim(batch: MessageBatch, signal: AbortSignal): Promise<void> {
    const topicsById = new Map<string, string>();
    for (let index = 0; index < batch.length; index++) {
      const metadata = batch.metadata(index);
      const id = metadata.get(TOPIC_ID);
      if (id !== undefined) topicsById.set(id, metadata.get(TOPIC) ?? "");
    }
    for (const [id, topic] of topicsById) await this.claimTopic(topic, id, signal);
  }

  private async claimTopic(topic: string, id: string, signal: AbortSignal): Promise<void> {
    const { bucket, root, prefix, extension, target } = this.storage;
    FORMAT.checkMarker(`the list of topics in ${target}`, this.keys.has(this.prefix + FORMAT.nextMarker));

    // Other outputs may archive a topic with this name below the same root.
    const stem = `${this.prefix}${nameHash(`${prefix.slice(root.length)} ${extension} ${topic}`)}-`;
    const key = stem + encodeURIComponent(id);

    // A run that could not list the folder may have added this topic's marker next to that of an earlier one.
    const other = [...this.keys].find((known) => known !== key && known.startsWith(stem));
    if (other !== undefined) {
      const reason = `its part files are of another topic named "${topic}", which had the same offsets; the topic was recreated, or is on another cluster`;
      const hint = `write to another folder, or move that topic's part files away and delete ${other.slice(root.length)}`;
      throw errors.INVALID_CONFIG({ target, reason }, { hint });
    }
    if (this.keys.has(key)) return;

    try {
      await bucket.write(key, Buffer.alloc(0), null, signal);
    } catch (cause) {
      throw this.storage.classify(cause);
    }
    this.keys.add(key);
  }
}

/**
 * Adds the topic's id to the name of a part. An output that may not list its folder cannot find the markers, and would
 * otherwise take the part of an earlier topic for its own.
 * @param metadata That of one of the part's messages.
 */
export function withTopicId(range: PartRange, metadata: Metadata): PartRange {
  const id = metadata.get(TOPIC_ID);
  return id === undefined ? range : { ...range, topic: `${range.topic}-${nameHash(id)}` };
}
