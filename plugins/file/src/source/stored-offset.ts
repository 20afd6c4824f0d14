import {
  type Checkpoint,
  type CheckpointContext,
  checkpointKey,
  logStart,
  type OpenContext,
  stateStorage,
  storedCheckpoint,
} from "@mqb/sdk";
import { checkpointErrors } from "@mqb/sdk/unstable";
import { GroupCommit } from "@mqb/state";
import { type FileConfig, pathOf } from "../config.ts";
import { type PendingPosition, parseIdentity, type StoredPosition, storedIdentity } from "./offset-file.ts";
import { EMPTY_PREFIX, extendChecksum, type PrefixChecksum } from "./prefix-checksum.ts";

/** The position in `checkpoint_store`: a byte offset, or the files that were read completely. */
export function checkpointInStore(config: FileConfig, context: CheckpointContext): Checkpoint | undefined {
  const { group_id: id, checkpoint_store: store } = config;
  if (id == null || store == null) return undefined;

  const path = pathOf(config, context);
  const open = async () => stateStorage(await context.openStore(store, { purpose: "checkpoint", namespace: "file" }));
  return storedCheckpoint({ key: checkpointKey(path, id), source: `file:${path}`, open }, () => context.clock.now());
}

/** @throws A `config` error if the checkpoint holds something other than an offset. */
export async function readOffset(checkpoint: Checkpoint): Promise<StoredPosition | undefined> {
  const stored = await checkpoint.read();
  if (!stored) return undefined;

  const digits = /^(?:int:)?(\d+)$/.exec(stored.value)?.[1];
  if (digits === undefined)
    throw checkpointErrors.INVALID({ id: checkpoint.source, reason: "expected a number of bytes, such as int:0" });
  return { offset: Number(digits), identity: parseIdentity(stored.detail) };
}

/** Takes the place of an `OffsetFile` if the source has a `checkpoint_store`. */
export class StoredOffset {
  private readonly checkpoint: Checkpoint;
  private readonly config: FileConfig;
  private readonly context: OpenContext;
  private acquiring: Promise<void> | undefined;
  /** The checksum of the file whose offset was stored last. */
  private last: { readonly file?: PendingPosition["file"]; readonly prefix: PrefixChecksum } = { prefix: EMPTY_PREFIX };
  private readonly positions = new GroupCommit<PendingPosition>((positions) => this.write(positions.at(-1)!));

  constructor(checkpoint: Checkpoint, config: FileConfig, context: OpenContext) {
    this.checkpoint = checkpoint;
    this.config = config;
    this.context = context;
  }

  /** Takes the lease. If it is lost, the next `store` fails and the route reconnects. */
  async checkUsable(): Promise<void> {
    this.acquiring ??= this.checkpoint.acquire?.({ ...this.context, onLost() {} });
    await this.acquiring;
  }

  async load(): Promise<StoredPosition | undefined> {
    const { path, group_id: id, read_from_tail: startsAtEnd } = this.config;
    const stored = await readOffset(this.checkpoint);
    if (stored && (await this.isRewritten(stored))) return { ...stored, isRewritten: true };

    const first = `the ${startsAtEnd ? "end" : "beginning"} of ${path}`;
    logStart(this.context, `checkpoint "${id}"`, stored && `after byte ${stored.offset} of ${path}`, first);
    return stored;
  }

  store(offset: number, file: PendingPosition["file"]): Promise<void> {
    return this.positions.add({ offset, file });
  }

  async close(): Promise<void> {
    await this.positions.idle();
    await this.checkpoint.close?.();
  }

  private async isRewritten({ identity }: StoredPosition): Promise<boolean> {
    if (!identity?.prefix) return false;

    const { prefix, ino } = identity;
    const current = await extendChecksum(EMPTY_PREFIX, prefix.length, pathOf(this.config, this.context), ino);
    return current !== undefined && current.crc32 !== prefix.crc32;
  }

  private async write({ offset, file }: PendingPosition): Promise<void> {
    if (!file) return this.checkpoint.write(`int:${offset}`);

    const known = file === this.last.file ? this.last.prefix : EMPTY_PREFIX;
    const prefix = (await extendChecksum(known, offset, pathOf(this.config, this.context), file.identity.ino)) ?? known;
    this.last = { file, prefix };
    await this.checkpoint.write(`int:${offset}`, JSON.stringify({ ...storedIdentity(file), prefix }));
  }
}
