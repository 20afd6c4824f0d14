// When one message becomes several, each part needs an identity of its own. A sink that deduplicates would otherwise keep only
// the first. The identities are derived from the original's, so that the sink still recognizes a replay.

import { createHash } from "node:crypto";
import type { SourcePosition } from "./position.ts";
import { idFromBytes, type MessageId } from "./id.ts";
import { type Metadata, RECEIVED_PREFIX } from "./message.ts";
import { CHANGE_PREFIX, IDENTITY_KEY } from "./origin.ts";

/** Metadata by which sinks deduplicate. The marker of a sender's value changes with it, or the value would count as configured. */
const IDENTITY_KEYS = [IDENTITY_KEY, `${CHANGE_PREFIX}position`, "Nats-Msg-Id"].flatMap((key) => [
  key,
  RECEIVED_PREFIX + key,
]);

/** Derives the identities of the parts into which one step divides a message. */
export class PartIdentity {
  private readonly original: Metadata;
  /** A version 8 UUID whose last four bytes are left for the index. */
  private readonly bytes: Buffer;

  /** @param step Distinguishes these parts from those that another step makes of the same message. */
  constructor(original: { readonly id: MessageId; readonly metadata: Metadata }, step: string) {
    this.original = original.metadata;
    this.bytes = createHash("sha256").update(`${original.id} ${step}`).digest().subarray(0, 16);
    this.bytes[6] = (this.bytes.readUInt8(6) & 0x0f) | 0x80;
    this.bytes[8] = (this.bytes.readUInt8(8) & 0x3f) | 0x80;
  }

  id(index: number): MessageId {
    this.bytes.writeUInt32BE(index, 12);
    return idFromBytes(this.bytes);
  }

  /** Returns a copy of a part's metadata, with the suffix `#index` on each identity that is still the original's. */
  metadata(index: number, ofPart: Metadata): Map<string, string> {
    const metadata = new Map(ofPart);
    for (const key of IDENTITY_KEYS) {
      const value = this.original.get(key);
      if (value !== undefined && metadata.get(key) === value) metadata.set(key, `${value}#${index}`);
    }
    return metadata;
  }
}

/** The first part keeps the position, because a step may not know yet whether others follow. */
export function partPosition(
  position: SourcePosition | undefined,
  step: string,
  index: number,
): SourcePosition | undefined {
  if (!position || index === 0) return position;
  const outer = position.part ? `${position.part.split}#${position.part.index} ` : "";
  return { ...position, part: { split: outer + step, index } };
}
