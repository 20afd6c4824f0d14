import { isUtf8 } from "node:buffer";
import type { MessageBatch } from "@mqb/core/plugin";
import { depthError } from "@mqb/json";
import { formatErrors } from "../errors.ts";
import { isJson, jsonStack } from "../json/scan.ts";
import type { EncodedBatch, RecordEncoder, RejectedRecord } from "./encoder.ts";

/** The bytes before the first item and after the last item of an encoded array. */
export const JSON_ARRAY = { head: Buffer.from("["), tail: Buffer.from("\n]\n") } as const;

/** Encodes a batch as a complete JSON array, in three chunks: head, items and tail. Each item starts a new line. */
export class JsonArrayEncoder implements RecordEncoder {
  private readonly stack = jsonStack();

  encode(batch: MessageBatch): EncodedBatch {
    const out = Buffer.allocUnsafe(batch.byteLength + 2 * batch.length);
    const rejected: RejectedRecord[] = [];
    let length = 0;
    for (let index = 0; index < batch.length; index++) {
      const payload = batch.payload(index);
      if (!isUtf8(payload) || !isJson(payload, 0, payload.length, this.stack)) {
        rejected.push({ index, error: depthError(payload) ?? formatErrors.ITEM_NOT_JSON({}) });
        continue;
      }
      if (length > 0) out[length++] = 0x2c;
      out[length++] = 0x0a;
      out.set(payload, length);
      length += payload.length;
    }
    return { chunks: length === 0 ? [] : [JSON_ARRAY.head, out.subarray(0, length), JSON_ARRAY.tail], rejected };
  }

  release(): void {}
}
