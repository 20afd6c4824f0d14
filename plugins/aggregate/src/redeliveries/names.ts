import { hash } from "node:crypto";
import type { MessageBatch } from "@mqb/sdk";
import type { Aggregator } from "../aggregator.ts";

/** Names the messages of a batch in ways that a redelivery does not change. Each name includes the keys of the message's totals. */
export class MessageNames {
  private readonly batch: MessageBatch;
  private readonly hasStableIds: boolean;
  private readonly keys: readonly (string | undefined)[];
  private readonly keysPerMessage: number;

  constructor(batch: MessageBatch, aggregator: Aggregator, hasStableIds: boolean) {
    this.batch = batch;
    this.hasStableIds = hasStableIds;
    this.keys = aggregator.keys(batch);
    this.keysPerMessage = aggregator.entries.length;
  }

  /** By its id, and its location in a file or table. An id that is not stable is used only if there is no location. */
  byOrigin(index: number): string {
    const location = this.batch.locate?.(index);
    const id = this.hasStableIds || location === undefined ? this.batch.id(index) : "";
    return `${id}\n${location ?? ""}\n${this.keysOf(index)}`;
  }

  byPayload(index: number): string {
    return `${this.payloadHash(index)} ${this.keysOf(index)}`;
  }

  payloadHash(index: number): string {
    return hash("sha1", this.batch.payload(index), "base64url");
  }

  private keysOf(index: number): string {
    return this.keys.slice(index * this.keysPerMessage, (index + 1) * this.keysPerMessage).join("\n");
  }
}
