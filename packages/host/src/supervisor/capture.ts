import type { Route } from "@mqb/core";
import { boundedMetadata, MAX_PAYLOAD_BYTES, REDACTION_MARGIN, type Sample } from "./tap.ts";

type CapturedMessage = Pick<Sample, "id" | "bytes" | "size" | "metadata">;

/** Retains the last messages that a route received. Unlike a tap, it starts with the route and skips none. */
export class Capture {
  readonly messages: CapturedMessage[] = [];

  constructor(route: Pick<Route, "observe">, capacity: number) {
    route.observe((batch) => {
      for (let index = Math.max(0, batch.length - capacity); index < batch.length; index++) {
        const payload = batch.payload(index);
        this.messages.push({
          id: batch.id(index),
          bytes: Buffer.from(payload.subarray(0, MAX_PAYLOAD_BYTES + REDACTION_MARGIN)),
          size: payload.length,
          metadata: boundedMetadata(batch.metadata(index)),
        });
      }
      this.messages.splice(0, this.messages.length - capacity);
    });
  }
}
