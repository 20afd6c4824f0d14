import { ACCEPTED, failed, type MessageBatch, type Outcome, type Publisher, wrapPublisher } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import type { PackSettings } from "./config.ts";
import { COUNT } from "./frame-writer.ts";
import { packBatch, REJECTED } from "./pack-batch.ts";

/**
 * Sends packed messages. Each message gets the outcome of its frame; a message that cannot be packed fails permanently.
 */
export function packPublisher(inner: Publisher, settings: PackSettings): Publisher {
  return wrapPublisher(inner, {
    // The inner publisher receives a different batch.
    unsafePrepareSend() {},
    async send(batch, signal) {
      if (batch.length === 0) return undefined;
      const { packed, frameOf, rejections } = packBatch(batch, settings);
      const sent = packed.length > 0 ? await inner.send(packed, signal) : undefined;
      if (!sent && !rejections) return undefined;
      return Array.from(frameOf, (frame, index) =>
        frame === REJECTED ? failed(rejections!.get(index)) : memberOutcome(packed, sent?.[frame], frame),
      );
    },
  });
}

/** A reply is forwarded only for a frame with a single message, because it is ambiguous otherwise. */
function memberOutcome(packed: MessageBatch, outcome: Outcome = ACCEPTED, frame: number): Outcome {
  if (outcome.type !== "replied" || packed.metadata(frame).get(COUNT) === "1") return outcome;
  return ACCEPTED;
}
