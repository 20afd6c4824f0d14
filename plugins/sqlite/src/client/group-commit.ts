import { setImmediate } from "node:timers/promises";
import { kindOf } from "@mqb/sdk";
import type { Access } from "./session.ts";

/** Writes from one turn of the event loop share a transaction, because the disk sync is half of the cost of a batch. */
export class GroupCommit {
  private readonly session: Access;
  private next: { readonly works: (() => void)[]; readonly done: Promise<void> } | undefined;

  constructor(session: Access) {
    this.session = session;
  }

  /**
   * Runs `work` atomically and resolves after the commit. If one write of a group fails, each is retried on its own.
   */
  async write(work: () => void): Promise<void> {
    if (this.session.isReserved) return await this.session.transaction(work);
    const { works, done } = (this.next ??= { works: [], done: this.commitSoon() });
    works.push(work);
    try {
      await done;
    } catch (error) {
      if (works.length === 1 || kindOf(error, "retryable") !== "permanent") throw error;
      await this.session.transaction(work);
    }
  }

  private async commitSoon(): Promise<void> {
    await setImmediate();
    const { works } = this.next!;
    this.next = undefined;
    await this.session.transaction(() => {
      for (const work of works) work();
    });
  }
}
