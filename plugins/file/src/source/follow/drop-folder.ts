import { unlink } from "node:fs/promises";
import type { OpenContext } from "@mqb/sdk";
import { QUIET_MS } from "../../config.ts";
import { fileErrors, isMissing, reasonOf } from "../../errors.ts";
import type { FileTable } from "./file-table.ts";
import { type FollowedFile, versionOf } from "./followed-file.ts";
import { findFile } from "./listing.ts";

/** Deletes the files of a folder or pattern that are acknowledged to their end and have not changed for ten seconds. */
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
    for (const file of finished) {
      await this.delete(file).catch((cause: unknown) => {
        failure ??= fileErrors.NOT_REMOVED({ path: file.name, reason: reasonOf(cause) }, { cause });
      });
    }

    if (failure && options.isDraining) throw failure;
    if (failure && this.problem === undefined) this.context.log.warn(failure.message);
    this.problem = failure?.message;
  }

  /** Deletes a file unless it has changed, in which case the next scan continues it. */
  private async delete(file: FollowedFile): Promise<void> {
    const { table } = this;
    const version = versionOf(file.stats!);
    this.context.assertWritable?.(file.path);

    // A comparison that was postponed could still find a change in the middle.
    if (file.needsComparison) {
      const isIntact = (await table.prepare(file)) && (await file.revalidate(table.options.checksumLimit, false));
      if (!isIntact) return;
    }

    const found = await findFile(file.path);
    if (!found || !file.isSameFile(found.stats) || versionOf(found.stats) !== version) return;

    await unlink(file.path).catch((error: unknown) => {
      if (!isMissing(error)) throw error;
    });
    await table.forget(file);
  }
}
