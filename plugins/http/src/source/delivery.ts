import { batchOf, type Delivery, type Disposition, errors, type MessageBatch } from "@mqb/sdk";
import type { Entry } from "./entry.ts";

/** A batch of requests. Committing it sends their responses. */
export class HttpDelivery implements Delivery {
  readonly batch: MessageBatch;
  readonly entries: readonly Entry[];
  private readonly settled: (delivery: HttpDelivery) => boolean;

  /** `settled` returns `false` if the source has already closed. */
  constructor(entries: readonly Entry[], settled: (delivery: HttpDelivery) => boolean) {
    this.entries = entries;
    this.batch = batchOf(entries.map((entry) => entry.message));
    this.settled = settled;
  }

  commit(dispositions?: readonly Disposition[]): Promise<void> {
    const { entries } = this;
    if (dispositions && dispositions.length !== entries.length) {
      return Promise.reject(new TypeError(`${dispositions.length} dispositions for a batch of ${entries.length}`));
    }
    if (!this.settled(this))
      return Promise.reject(
        errors.CLOSED({ target: "the listener", reason: "the requests of this batch were already rejected" }),
      );
    let writing: Promise<void>[] | undefined;
    for (let i = 0; i < entries.length; i++) {
      const pending = settle(entries[i]!, dispositions?.[i]);
      if (pending) (writing ??= []).push(pending);
    }
    return writing ? Promise.all(writing).then(() => undefined) : DONE;
  }
}

/** A response that cannot be written must not prevent the others. */
function settle(entry: Entry, disposition: Disposition | undefined): Promise<void> | undefined {
  try {
    return entry.settle(disposition)?.catch(() => entry.abort());
  } catch {
    entry.abort();
    return undefined;
  }
}

const DONE = Promise.resolve();

export const EMPTY_DELIVERY: Delivery = { batch: batchOf([]), commit: () => DONE };
