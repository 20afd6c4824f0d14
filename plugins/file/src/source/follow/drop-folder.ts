import { unlink } from "node:fs/promises";
import type { OpenContext } from "@mqb/sdk";
import { QUIET_MS } from "../../config.ts";
import { fileErrors, isMissing, reasonOf } from "../../errors.ts";
import { IDLE_MS } from "./descriptors.ts";
import type { FileTable } from "./file-table.ts";
import { type FollowedFile, versionOf } from "./followed-file.ts";
import { findFile } from "./listing.ts";

/** The number of deleted files that may be open at a time. */
const MAX_KEPT_OPEN = 128;

/**
 * Deletes the files of a folder or pattern that are acknowledged to their end and have not changed for ten seconds.
 *
 * A writer may only have paused, so a deleted file is read on until it has been idle for five minutes. A file for which
 * no descriptor is left stays in its folder for that time instead. A drain cannot wait that long.
 */
export class DropFolder {
  /** Why a file could not be deleted at the last attempt, if so. It makes the source unhealthy. */
  problem: string | undefined;
  private readonly table: FileTable;
  private readonly context: Pick<OpenContext, "log" | "assertWritable">;

  constructor(table: FileTable, context: Pick<OpenContext, "log" | "assertWritable">) {
    this.table = table;
    this.context = context;
  }

  /**
   * Deletes the finished files. One that cannot be deleted keeps its entry, so it is not read again. The table must be locked.
   * @throws In a drain, a `config` error for such a file.
   */
  async deleteFinished(): Promise<void> {
    const { files, options } = this.table;
    const finished = files.filter(
      (file) => file.presence === "present" && file.isComplete && file.watchedQuietMs >= QUIET_MS,
    );

    let failure: Error | undefined;
    let keptOpen = files.filter(({ presence }) => presence === "gone").length;
    for (const file of finished) {
      const staysOpen = !options.isDraining && file.watchedQuietMs < IDLE_MS;
      if (staysOpen && ++keptOpen > MAX_KEPT_OPEN) continue;

      await this.delete(file, staysOpen).catch((cause: unknown) => {
        failure ??= fileErrors.NOT_REMOVED({ path: file.name, reason: reasonOf(cause) }, { cause });
      });
    }

    if (failure && options.isDraining) throw failure;
    if (failure && this.problem === undefined) this.context.log.warn(failure.message);
    this.problem = failure?.message;
  }

  /** Deletes a file unless it has changed, in which case the next scan continues it. */
  private async delete(file: FollowedFile, staysOpen: boolean): Promise<void> {
    const { table } = this;
    const version = versionOf(file.stats!);
    this.context.assertWritable?.(file.path);

    // A comparison that was postponed could still find a change in the middle.
    if (file.needsComparison) {
      const isIntact = (await table.prepare(file)) && (await file.revalidate(table.options.checksumLimit, false));
      if (!isIntact) return;
    }

    if (staysOpen && !(await table.prepare(file))) return;

    const found = await findFile(file.path);
    if (!found || !file.isSameFile(found.stats) || versionOf(found.stats) !== version) return;

    await unlink(file.path).catch((error: unknown) => {
      if (!isMissing(error)) throw error;
    });
    if (staysOpen) table.keepDeleted(file);
    else await table.forget(file);
  }
}
