import { setImmediate } from "node:timers/promises";
import { kindOf } from "@mqb/core/plugin";
import type { Session } from "./session.ts";

/** Writes that come in one turn of the event loop share a transaction: waiting for the disk is half of what a batch costs. */
export class GroupCommit {
  private readonly session: Session;
  private next: { readonly works: (() => void)[]; readonly done: Promise<void> } | undefined;

  constructor(session: Session) {
    this.session = session;
  }

  /** All of the work or nothing; resolves when it is committed. Where one of a group is refused, each is run again by itself. */
  async write(work: () => void): Promise<void> {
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
