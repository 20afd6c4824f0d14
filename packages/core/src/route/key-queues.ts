import { getOrCreate } from "../bridge/get-or-create.ts";

/** A batch that can wait for a key. */
interface KeyHolder {
  /** Called when it has become the owner of a key. */
  wakeSoon(): void;
}

/**
 * For each key, the batches that hold messages of it, in the order of receipt. The first one owns the key.
 * Messages without a key are independent, so every method ignores `undefined`.
 */
export class KeyQueues<Holder extends KeyHolder> {
  private readonly queues = new Map<string, { readonly holder: Holder; messages: number }[]>();

  /** Adds one message. Add all those of a batch before the next batch. */
  add(key: string | undefined, holder: Holder): void {
    if (key === undefined) return;

    const queue = getOrCreate(this.queues, key, () => []);
    const last = queue.at(-1);
    if (last?.holder === holder) last.messages += 1;
    else queue.push({ holder, messages: 1 });
  }

  /** Removes one message. After the owner's last one, the key passes to the next batch. */
  remove(key: string | undefined, holder: Holder): void {
    if (key === undefined) return;

    const queue = this.queues.get(key)!;
    const position = queue.findIndex((entry) => entry.holder === holder);
    const entry = queue[position]!;
    entry.messages -= 1;
    if (entry.messages > 0) return;

    queue.splice(position, 1);
    if (queue.length === 0) this.queues.delete(key);
    else if (position === 0) queue[0]!.holder.wakeSoon();
  }

  /** Returns the earlier batch for which `holder` must wait, or `undefined` if it owns the key. */
  waitsFor(key: string | undefined, holder: Holder): Holder | undefined {
    const owner = key === undefined ? undefined : this.queues.get(key)?.[0]?.holder;
    return owner === holder ? undefined : owner;
  }
}
