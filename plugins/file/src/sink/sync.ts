import type { Clock, InputCapabilities, OpenContext } from "@mqb/sdk";
import type { FileConfig } from "../config.ts";
import { fileErrors, reasonOf, systemCodeOf } from "../errors.ts";
import { sync, syncDirectory } from "../fs-calls.ts";

const SYNC_INTERVAL_MS = 1000;
/** More than this is synced early, so that the disk works while a fast copy continues, and not only after it. */
const MAX_UNSYNCED_BYTES = 8 * 1024 * 1024;

/** The file system has no such operation, as with the folders of some network shares. */
const UNSUPPORTED = new Set(["EINVAL", "ENOTSUP", "ENOSYS"]);

/** The writes that one sync covers. */
class Round {
  resolve!: () => void;
  reject!: (error: unknown) => void;
  readonly synced = new Promise<void>((resolve, reject) => {
    this.resolve = resolve;
    this.reject = reject;
  });
}

/**
 * Syncs one file for all its writers. One sync runs at a time, and the next one covers all that was written meanwhile.
 *
 * The owner calls `flush` before it closes or replaces the descriptor.
 */
export class SharedSync {
  /** The owner adds what it writes. */
  unsyncedBytes = 0;
  private readonly name: string;
  private readonly clock: Clock;
  private readonly descriptor: () => number;
  private readonly directories = new Set<string>();
  private next: Round | undefined;
  private running: Promise<void> | undefined;
  private startedAt = Number.NEGATIVE_INFINITY;
  private isDue = false;
  private cancelTimer: (() => void) | undefined;

  constructor(name: string, clock: Clock, descriptor: () => number) {
    this.name = name;
    this.clock = clock;
    this.descriptor = descriptor;
  }

  /** Includes a directory in the next sync. A new file is lost in a power failure until its directory is synced too. */
  addDirectory(path: string): void {
    this.directories.add(path);
  }

  /**
   * Resolves when all that was written so far is on disk. Rejects with a `connection` error.
   * @param intervalMs How long after the start of the previous sync this one may start.
   */
  request(intervalMs = 0): Promise<void> {
    const { synced } = (this.next ??= new Round());
    const delayMs = this.startedAt + intervalMs - this.clock.monotonic();
    if (delayMs <= 0 || this.unsyncedBytes > MAX_UNSYNCED_BYTES) this.startNow();
    else this.cancelTimer ??= this.clock.timer(delayMs, () => this.startNow());
    return synced;
  }

  /** Starts the requested sync without its delay. */
  startNow(): void {
    const round = this.next;
    if (!round) return;

    this.isDue = true;
    if (this.running) return;

    this.reset();
    this.startedAt = this.clock.monotonic();
    this.running = this.run(round);
  }

  /** Completes the requested syncs. Never rejects, because those who requested them get their errors. */
  async flush(): Promise<void> {
    for (this.startNow(); this.running; this.startNow()) await this.running;
  }

  private reset(): void {
    this.cancelTimer?.();
    this.cancelTimer = undefined;
    this.next = undefined;
    this.isDue = false;
    this.unsyncedBytes = 0;
  }

  private async run(round: Round): Promise<void> {
    try {
      await this.syncAll();
      round.resolve();
    } catch (cause) {
      // The kernel reports a failed write only once, and it may have been one of the next round.
      const error = fileErrors.SYNC_FAILED({ path: this.name, reason: reasonOf(cause) }, { cause });
      round.reject(error);
      this.next?.reject(error);
      this.reset();
    }

    this.running = undefined;
    if (this.isDue) this.startNow();
  }

  private async syncAll(): Promise<void> {
    await sync(this.descriptor()).catch((error: unknown) => {
      if (!UNSUPPORTED.has(systemCodeOf(error) ?? "")) throw error;
    });

    for (const path of this.directories) {
      await syncEntries(path);
      this.directories.delete(path);
    }
  }
}

/** Syncs a directory if that is possible. It may be writable without being readable, or have been moved since the write. */
export async function syncEntries(directory: string): Promise<void> {
  await syncDirectory(directory).catch((error: unknown) => {
    const code = systemCodeOf(error) ?? "";
    if (!UNSUPPORTED.has(code) && code !== "EACCES" && code !== "ENOENT") throw error;
  });
}

/** Applies the `fsync` option of one sink to its writes. */
export class SyncPolicy {
  private readonly config: FileConfig;
  private readonly context: OpenContext;
  private readonly file: SharedSync;
  private readonly removeListener: (() => void) | undefined;
  /** The latest sync of `periodic`, and the error of one that no sender has received yet. */
  private periodic: Promise<void> | undefined;
  private failure: unknown;

  constructor(config: FileConfig, context: OpenContext, file: SharedSync) {
    this.config = config;
    this.context = context;
    this.file = file;
    this.removeListener = context.acks.deferredAcks?.onDemand(() => file.startNow());
  }

  /** Call it after each write. The batch may be accepted when it resolves. */
  async written(): Promise<void> {
    const { config, context, file } = this;
    const { deferredAcks } = context.acks;
    if (config.fsync === "off") return;

    if (config.fsync === "periodic") {
      this.periodic = file.request(config.fsync_interval_ms ?? SYNC_INTERVAL_MS).catch((error: unknown) => {
        this.failure = error;
      });
      this.throwFailure();
    } else if (deferredAcks && config.fsync !== "batch") {
      deferredAcks.until(file.request(readsWithoutAcks(context.routeInput) ? SYNC_INTERVAL_MS : 0));
    } else {
      await file.request();
    }
  }

  /** Completes the sync of `periodic`. The route itself demands the deferred ones. */
  async flush(): Promise<void> {
    if (!this.periodic) return;

    this.file.startNow();
    await this.periodic;
    this.throwFailure();
  }

  async close(): Promise<void> {
    this.removeListener?.();
    this.file.startNow();
    await this.flush();
  }

  private throwFailure(): void {
    const { failure } = this;
    this.failure = undefined;
    if (failure !== undefined) throw failure;
  }
}

/**
 * Whether a sink delays the acks of this source, instead of waiting for the sync in `send`. A queue gains nothing from
 * that: it stalls at its prefetch limit either way, and the messages that arrive during one sync form the next batch.
 */
export function defersAcks({ fsync }: FileConfig, input: InputCapabilities | undefined): boolean {
  return (fsync ?? "shared") === "shared" && (input?.listener === true || readsWithoutAcks(input));
}

/** Whether the source keeps delivering while its acks are delayed, as a file, a log or a scan does. */
function readsWithoutAcks(input: InputCapabilities | undefined): boolean {
  if (!input || input.listener) return false;
  return input.positions !== "none" || input.redelivery === "none" || (input.bounded && !input.advances);
}
