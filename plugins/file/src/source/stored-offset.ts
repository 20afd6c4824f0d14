import {
  type Checkpoint,
  type CheckpointContext,
  checkpointKey,
  logStart,
  type OpenContext,
  stateStorage,
  storedCheckpoint,
} from "@mqb/sdk";
import { checkpointErrors, checkpointHolder } from "@mqb/sdk/unstable";
import { type FileConfig, pathOf } from "../config.ts";
import { currentFile, POSITION_FORMAT, type Position, parsePosition } from "./follow/position.ts";
import { parseBookmarks } from "./migrate/bookmarks.ts";
import { parseIdentity } from "./migrate/identity.ts";
import type { PositionStore, StoredPosition } from "./position-store.ts";

/** The position in `checkpoint_store`. Its value is the number of acknowledged bytes, and its detail lists the files. */
export function checkpointInStore(config: FileConfig, context: CheckpointContext): Checkpoint | undefined {
  const { group_id: id, checkpoint_store: store } = config;
  if (id == null || store == null) return undefined;

  const path = pathOf(config, context);
  const open = async () => stateStorage(await context.openStore(store, { purpose: "checkpoint", namespace: "file" }));
  const options = { key: checkpointKey(path, id), source: `file:${path}`, format: POSITION_FORMAT, open };
  return storedCheckpoint(options, () => context.clock.now());
}

/** Takes the place of an `OffsetFile` if the source has a `checkpoint_store`. */
export class StoredOffset implements PositionStore {
  private readonly checkpoint: Checkpoint;
  private readonly config: FileConfig;
  private readonly isFileSet: boolean;
  private readonly context: OpenContext;

  constructor(checkpoint: Checkpoint, config: FileConfig, isFileSet: boolean, context: OpenContext) {
    this.checkpoint = checkpoint;
    this.config = config;
    this.isFileSet = isFileSet;
    this.context = context;
  }

  /** If the lease is lost later, the next `save` fails and the route reconnects. */
  async load(): Promise<StoredPosition | undefined> {
    await this.checkpoint.acquire?.({ ...this.context, onLost() {} });
    const stored = await this.checkpoint.read();
    const position = stored && this.parse(stored.value, stored.detail);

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
    await this.checkpoint.write(`int:${bytes}`, JSON.stringify(position));
  }

  async close(): Promise<void> {
    await this.checkpoint.close?.();
  }

  private parse(value: string, detail: string | undefined): StoredPosition {
    const invalid = (reason: string): Error => checkpointErrors.INVALID({ id: this.checkpoint.source, reason });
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

function offsetOf(value = ""): number | undefined {
  const digits = /^(?:int:)?(\d+)$/.exec(value)?.[1];
  return digits === undefined ? undefined : Number(digits);
}
