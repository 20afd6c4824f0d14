import {
  type Checkpoint,
  type CheckpointContext,
  checkpointKey,
  logStart,
  type OpenContext,
  StoredFormat,
  stateStorage,
  storedCheckpoint,
  storeScheme,
  tryParseJson,
} from "@mqb/sdk";
import { checkpointErrors, checkpointHolder } from "@mqb/sdk/unstable";
import * as z from "zod";
import { type FileConfig, pathOf } from "../config.ts";
import { FileEntries } from "./file-entries.ts";
import { currentFile, POSITION_FORMAT, type Position, parsePosition } from "./follow/position.ts";
import { parseBookmarks } from "./migrate/bookmarks.ts";
import { parseIdentity } from "./migrate/identity.ts";
import type { PositionStore, StoredPosition } from "./position-store.ts";

/** Version 3 keeps the files in `FileEntries`. A position that lists them itself is still written as version 2. */
const FORMAT = new StoredFormat(3);
/** In a state file, a position with more files is split into `FileEntries`. */
const MAX_LISTED_FILES = 100;

const splitSchema = z.object({ since: z.int().min(0), files: z.literal("entries") });

/** The checkpoint of a file source. Its `write` is for commands, and also deletes the entries of the files. */
export interface FileCheckpoint extends Checkpoint {
  /** The record alone. */
  readonly record: Checkpoint;
  /** Undefined unless the store is a state file. */
  readonly entries: FileEntries | undefined;
}

/** The position in `checkpoint_store`. Its value is the number of acknowledged bytes, and its detail lists the files. */
export function checkpointInStore(config: FileConfig, context: CheckpointContext): FileCheckpoint | undefined {
  const { group_id: id, checkpoint_store: store } = config;
  if (id == null || store == null) return undefined;

  const path = pathOf(config, context);
  const key = checkpointKey(path, id);
  const openStore = () => context.openStore(store, { purpose: "checkpoint", namespace: "file" });
  const entries = (storeScheme(store) ?? "file") === "file" ? new FileEntries(key, openStore) : undefined;
  const open = async () => stateStorage(await (entries?.checkpointStore() ?? openStore()));
  const versionOf = (detail: string | undefined): number => (parseSplit(detail) ? FORMAT : POSITION_FORMAT).version;
  const record = storedCheckpoint({ key, source: `file:${path}`, format: FORMAT, versionOf, open }, () =>
    context.clock.now(),
  );

  return {
    ...record,
    record,
    entries,
    async write(value, detail) {
      await record.write(value, detail);
      if (!parseSplit(detail)) await entries?.clear();
    },
    async clear() {
      await record.clear();
      await entries?.clear();
    },
  };
}

/** Takes the place of an `OffsetFile` if the source has a `checkpoint_store`. */
export class StoredOffset implements PositionStore {
  private readonly checkpoint: Checkpoint;
  private readonly entries: FileEntries | undefined;
  private readonly config: FileConfig;
  private readonly isFileSet: boolean;
  private readonly context: OpenContext;
  /** A position stays split when files are removed, so that it does not alternate between the layouts. */
  private isSplit = false;

  constructor({ record, entries }: FileCheckpoint, config: FileConfig, isFileSet: boolean, context: OpenContext) {
    this.checkpoint = record;
    this.entries = entries;
    this.config = config;
    this.isFileSet = isFileSet;
    this.context = context;
  }

  /** If the lease is lost later, the next `save` fails and the route reconnects. */
  async load(): Promise<StoredPosition | undefined> {
    await this.checkpoint.acquire?.({ ...this.context, onLost() {} });
    const stored = await this.checkpoint.read();
    const position = stored && (await this.parse(stored.value, stored.detail));

    const { group_id: id, read_from_tail: startsAtEnd } = this.config;
    const offset = this.isFileSet ? undefined : offsetOf(stored?.value);
    const resumes = offset === undefined ? "at the checkpoint" : `after byte ${offset}`;
    const first = startsAtEnd ? "the end" : "the beginning";
    logStart(this.context, checkpointHolder(String(id)), position && resumes, first);
    return position;
  }

  async save(position: Position): Promise<void> {
    const files = this.isFileSet ? position.files : [currentFile(position)];
    const bytes = files.reduce((sum, file) => sum + (file?.offset ?? 0), 0);
    const write = (detail: object): Promise<void> => this.checkpoint.write(`int:${bytes}`, JSON.stringify(detail));

    this.isSplit ||= position.files.length > MAX_LISTED_FILES;
    if (!this.isSplit || !this.entries) return await write(position);
    await this.entries.save(position.files, () => write({ since: position.since, files: "entries" }));
  }

  async close(): Promise<void> {
    await this.checkpoint.close?.();
  }

  private async parse(value: string, detail: string | undefined): Promise<StoredPosition> {
    const invalid = (reason: string): Error => checkpointErrors.INVALID({ id: this.checkpoint.source, reason });
    const split = parseSplit(detail);
    if (split) {
      const files = await this.entries?.load();
      if (!files) throw invalid("its list of files is damaged");
      this.isSplit = true;
      return { since: split.since, files };
    }

    const position = detail === undefined ? undefined : (parsePosition(detail) ?? parseBookmarks(detail));
    if (position) return position;

    const identity = detail === undefined ? undefined : parseIdentity(detail);
    if (detail !== undefined && !identity) throw invalid("its list of files is damaged");

    const offset = offsetOf(value);
    if (offset === undefined) throw invalid("expected a number of bytes, such as int:0");
    if (offset > 0 && this.isFileSet) throw invalid("a folder or pattern can only be set to its beginning, int:0");
    return identity ? { offset, identity } : { offset };
  }
}

function parseSplit(detail = ""): z.output<typeof splitSchema> | undefined {
  // Look at the end first, which saves parsing a long list at each write.
  return detail.endsWith('"entries"}') ? splitSchema.safeParse(tryParseJson(detail)).data : undefined;
}

function offsetOf(value = ""): number | undefined {
  const digits = /^(?:int:)?(\d+)$/.exec(value)?.[1];
  return digits === undefined ? undefined : Number(digits);
}
