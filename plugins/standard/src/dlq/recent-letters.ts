import { createHash } from "node:crypto";
import { asBuffer, DEAD_LETTER, type MessageBatch } from "@mqb/sdk";
import { positionOf } from "./metadata.ts";

const CAPACITY = 10_000;

/**
 * The messages that were dead-lettered most recently. A source redelivers them if an earlier message was nacked, and
 * they must not be dead-lettered twice.
 */
export class RecentLetters {
  private readonly keys = new Set<string>();

  has(key: string): boolean {
    return this.keys.has(key);
  }

  add(key: string): void {
    this.keys.add(key);
    if (this.keys.size <= CAPACITY) return;
    const [oldest] = this.keys;
    this.keys.delete(oldest!);
  }
}

/**
 * Identifies a message across redeliveries by its payload and its source position, or else its id. A dead letter that is
 * read as input has a different key, because it carries the time of its failure.
 */
export function redeliveryKey(batch: MessageBatch, index: number): string {
  const metadata = batch.metadata(index);
  const position = positionOf(metadata);
  const identity = position.length > 0 ? JSON.stringify(position.sort()) : batch.id(index);
  const payload = createHash("sha1")
    .update(asBuffer(batch.payload(index)))
    .digest("base64");
  return `${identity} ${metadata.get(DEAD_LETTER.time) ?? ""} ${payload}`;
}
