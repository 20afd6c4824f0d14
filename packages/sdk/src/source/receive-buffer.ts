import type { Message } from "@mqb/core/plugin";

/** A received message and the client library's handle for acknowledging it. */
export interface Entry<Item> {
  readonly sequence: number;
  readonly item: Item;
  readonly message: Message;
}

/** A FIFO queue of received messages that tracks its size in bytes. */
export class ReceiveBuffer<Item> {
  bytes = 0;
  private entries: Entry<Item>[] = [];
  private nextSequence = 0;

  get length(): number {
    return this.entries.length;
  }

  push(item: Item, message: Message): void {
    this.entries.push({ sequence: this.nextSequence++, item, message });
    this.bytes += message.payload.length;
  }

  peek(): readonly Entry<Item>[] {
    return this.entries;
  }

  take(max: number): Entry<Item>[] {
    const taken = this.entries.splice(0, max);
    for (const { message } of taken) this.bytes -= message.payload.length;
    return taken;
  }

  /** Puts entries back in order of receipt, ahead of newer messages. */
  requeue(entries: readonly Entry<Item>[]): void {
    if (entries.length === 0) return;
    this.entries = [...entries, ...this.entries].sort((a, b) => a.sequence - b.sequence);
    for (const { message } of entries) this.bytes += message.payload.length;
  }
}
