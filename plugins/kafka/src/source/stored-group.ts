import { hash } from "node:crypto";
import { mkdir, readFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { type CheckContext, describeError, freshId, type OpenContext, StoredFormat, sessionKey } from "@mqb/sdk";
import { compilePattern, rethrowFormatError, routeFolder } from "@mqb/sdk/unstable";
import { acquireFileLock, replaceFile } from "@mqb/state";
import { isPattern, type KafkaConfig } from "../config.ts";
import { consumerOptions } from "../options/consumer.ts";
import { startOf } from "./start-offsets.ts";

const FORMAT = new StoredFormat(1);
const STORED_GROUP = sessionKey<StoredGroup | undefined>("kafka stored group");

interface GroupRecord {
  readonly group: string;
  /** The names and patterns that the group has read. */
  readonly topics: readonly string[];
}

/** Returns a new name for the group of a subscriber. */
export function generateGroup(): string {
  return `event-sub-${freshId()}`;
}

/** Whether a source would miss the records of its downtime without a stored group. A configured start applies to every run. */
export function storesGroup(config: KafkaConfig, { drain }: Pick<CheckContext, "drain">): boolean {
  if (drain || config.peek || (config.group_id ?? config.start_from ?? config.offset) != null) return false;
  return startOf(config, consumerOptions(config.consumer_options).options, false) === "latest";
}

/**
 * The generated group of a subscriber, kept in the route's folder so that a restart continues at its offsets. The file stays
 * locked until the route ends, because replicas that shared a group would move each other's offsets.
 */
export class StoredGroup implements AsyncDisposable {
  readonly id: string;
  private readonly path: string;
  private readonly earlierTopics: readonly string[];
  private readonly unlock: () => Promise<void>;
  private topics: readonly string[];

  private constructor(path: string, { group, topics }: GroupRecord, unlock: () => Promise<void>) {
    this.path = path;
    this.id = group;
    this.earlierTopics = this.topics = topics;
    this.unlock = unlock;
  }

  /**
   * Returns `undefined` if the folder is read-only or another process holds the file. That choice lasts until the route ends.
   * @throws If the file is damaged, or was written by a newer release.
   */
  static async of(context: OpenContext): Promise<StoredGroup | undefined> {
    const { session, log, route, path } = context;
    if (session.has(STORED_GROUP)) return session.get(STORED_GROUP);

    const suffix = path === "input" ? "" : `-${hash("sha256", path).slice(0, 8)}`;
    const file = `${routeFolder(route)}/kafka-group${suffix}.json`;
    const stored = await StoredGroup.open(resolve(context.baseDir, file), context).catch((error: unknown) => {
      rethrowFormatError(error);
      log.warn(`cannot keep ${file}, so this process starts at the end of the topic: ${describeError(error)}`, {
        hint: "give each replica a writable folder, or its own group_id",
      });
      return undefined;
    });
    session.set(STORED_GROUP, stored);
    return stored;
  }

  private static async open(path: string, { assertWritable }: OpenContext): Promise<StoredGroup> {
    assertWritable?.(path);
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    const lock = await acquireFileLock(path, 0);
    if ("holder" in lock) throw new Error(`${lock.holder} holds it`);

    try {
      const record = await readRecord(path);
      if (record) return new StoredGroup(path, record, lock.release);

      const created = { group: generateGroup(), topics: [] };
      await replaceFile(path, FORMAT.stringify(created));
      return new StoredGroup(path, created, lock.release);
    } catch (error) {
      await lock.release();
      throw error;
    }
  }

  /**
   * Whether an earlier run subscribed to a topic. A partition of it without an offset was then created since, or its offset
   * has expired, so it must be read from its beginning.
   */
  hasRead(topic: string): boolean {
    return this.earlierTopics.some((name) => (isPattern(name) ? mayMatch(name, topic) : name === topic));
  }

  /** Call it once the start offsets of these topics are committed, or else the next run would read their older records. */
  async add(topics: readonly string[]): Promise<void> {
    const all = [...new Set([...this.topics, ...topics])];
    if (all.length === this.topics.length) return;

    await replaceFile(this.path, FORMAT.stringify({ group: this.id, topics: all }));
    this.topics = all;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.unlock();
  }
}

async function readRecord(path: string): Promise<GroupRecord | undefined> {
  try {
    return FORMAT.parse<GroupRecord>(`the state file ${path}`, await readFile(path, "utf8"), ["group", "topics"]);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

/** A stored pattern can have lookaround, which RE2 lacks. It then counts as a match, so that no record is skipped. */
function mayMatch(pattern: string, topic: string): boolean {
  try {
    return compilePattern(pattern).test(topic);
  } catch {
    return true;
  }
}
