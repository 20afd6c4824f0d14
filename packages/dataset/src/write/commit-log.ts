import { errors } from "@mqb/sdk";
import type { Staging } from "../bucket.ts";
import { ignoring } from "../status.ts";
import { inParallel, type Output } from "./output.ts";
import { StateFile } from "./state-file.ts";

/** The positions of a stream that has not been written for this long are removed. */
const RETENTION_MS = 90 * 24 * 3_600_000;

/** A file that is uploaded but not visible. The path is relative to the root. */
export type StagedFile = readonly [path: string, token: string];

/** A serialized `Coverage` for each stream. `null` removes one. */
export type CoverageChanges = Readonly<Record<string, string | null>>;

interface State {
  readonly streams: Readonly<Record<string, { readonly coverage: string; readonly updatedAt: number }>>;
  readonly pending?: { readonly files: readonly StagedFile[]; readonly changes: CoverageChanges };
}

const EMPTY: State = { streams: {} };

/**
 * Makes several files and their source positions visible as one unit, through one object that all writers of a root share.
 *
 * A commit stores its staged files and the new positions as `pending`, by compare-and-set. Any process that loads a pending
 * commit publishes its files, and only then moves its positions to `streams`. Publishing twice has no effect, so it does not
 * matter whether the first process has crashed or is only slow. There is at most one pending commit, and `streams` never has
 * a position whose file was not published.
 */
export class CommitLog {
  readonly file: StateFile;
  private readonly output: Output;
  private readonly staging: Staging;
  private state = EMPTY;

  constructor(output: Output, staging: Staging) {
    this.output = output;
    this.staging = staging;
    this.file = new StateFile(output, "positions");
  }

  /** The stored coverage of a stream, as of the last call of another method. */
  coverageOf(stream: string): string | undefined {
    return this.state.streams[stream]?.coverage;
  }

  /** Loads the state, and completes a pending commit. */
  async refresh(signal: AbortSignal): Promise<void> {
    await this.file.load(signal);
    await this.recover(signal);
  }

  /**
   * Publishes the files and stores the positions. After a failure, that may still happen.
   * @param change Called again whenever another process has committed first. If it throws, the files are not published.
   */
  async commit(files: readonly StagedFile[], change: () => CoverageChanges, signal: AbortSignal): Promise<void> {
    let changes: CoverageChanges;
    for (;;) {
      await this.recover(signal);
      changes = change();
      const next = files.length > 0 ? { ...this.state, pending: { files, changes } } : this.applied(changes);
      if (await this.file.store(JSON.stringify(next), signal)) break;
    }
    const lost = files.length > 0 ? await this.complete(files, changes, signal) : undefined;
    await this.recover(signal);
    if (lost !== undefined)
      throw errors.UNAVAILABLE({ target: this.output.target, reason: `the upload of ${lost} has disappeared` });
  }

  private async recover(signal: AbortSignal): Promise<void> {
    for (;;) {
      this.state = this.parse();
      const { pending } = this.state;
      if (!pending) return;
      const lost = await this.complete(pending.files, pending.changes, signal);
      if (lost !== undefined)
        this.output.context.log.warn(
          `${this.output.target}: neither ${lost} nor its upload exists, so a replay writes the records of its commit again`,
        );
    }
  }

  /** Returns the path of a file that could not be published, in which case the positions are not stored. */
  private async complete(
    files: readonly StagedFile[],
    changes: CoverageChanges,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const { root } = this.output;
    let lost: string | undefined;
    await inParallel(files, async ([path, token]) => {
      const key = root + path;
      if (!(await this.staging.publish(key, token, signal)) && !(await this.exists(key, signal))) lost = path;
    });
    await this.file.store(JSON.stringify(this.applied(lost === undefined ? changes : {})), signal);
    return lost;
  }

  /** A role that may read the state is denied this request only if the object is missing and it may not list. */
  private async exists(key: string, signal: AbortSignal): Promise<boolean> {
    return (await this.output.bucket.stat(key, signal).catch(ignoring(403))) !== undefined;
  }

  private applied(changes: CoverageChanges): State {
    const updatedAt = this.output.context.clock.now();
    const streams = new Map(Object.entries(this.state.streams));
    for (const [stream, entry] of streams) if (entry.updatedAt < updatedAt - RETENTION_MS) streams.delete(stream);
    for (const [stream, coverage] of Object.entries(changes)) {
      if (coverage === null) streams.delete(stream);
      else streams.set(stream, { coverage, updatedAt });
    }
    return { streams: Object.fromEntries(streams) };
  }

  private parse(): State {
    const { value, key } = this.file;
    try {
      const state = value === undefined ? EMPTY : (JSON.parse(value) as State);
      const leavesRoot = state.pending?.files.some(([path]) => path.split(/[/\\]/).includes(".."));
      if (typeof state.streams !== "object" || leavesRoot) throw new Error("it has an unexpected structure");
      return state;
    } catch (cause) {
      const hint = "restore it, or delete it and accept that unacknowledged records are written again";
      throw errors.INVALID_CONFIG({ target: this.output.target, reason: `${key} is damaged` }, { cause, hint });
    }
  }
}
