import type { PayloadCodec } from "@mqb/codecs";
import { payloadsOf } from "@mqb/formats";
import type { Publisher } from "@mqb/sdk";
import { fieldsFrom, slabBatch } from "@mqb/sdk/unstable";

/** Compresses each payload before sending. */
export function compressSent(inner: Publisher, codec: PayloadCodec): Publisher {
  return {
    close: () => inner.close(),
    ...(inner.flush ? { flush: () => inner.flush!() } : {}),
    ...(inner.status ? { status: () => inner.status!() } : {}),
    async send(batch, signal) {
      if (batch.length === 0) return inner.send(batch, signal);
      const { bytes, starts, ends } = await codec.compress(payloadsOf(batch));
      return inner.send(slabBatch({ bytes, starts, ends }, fieldsFrom(batch), batch.shared), signal);
    },
  };
}
