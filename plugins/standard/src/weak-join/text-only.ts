import { isUtf8 } from "node:buffer";
import type { Stage } from "@mqb/sdk";
import { errors } from "../errors.ts";

/** Rejects binary payloads before they join a group, because the JSON of a joined message cannot hold their bytes. */
export const textOnly: Stage = {
  process(batch) {
    const isText = (index: number): boolean => isUtf8(batch.payload(index));
    const indices = Array.from({ length: batch.length }, (_, index) => index);
    if (indices.every(isText)) return { batch };

    const origins = Uint32Array.from(indices.filter(isText));
    const rejected = indices
      .filter((index) => !isText(index))
      .map((index) => ({ index, error: errors.JOIN_BINARY({}) }));
    return { batch: batch.select(origins), origins, rejected };
  },
};
