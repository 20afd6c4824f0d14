import { ACK, type Consumer, type MiddlewareContext, NACK } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { wrapConsumer } from "@mqb/sdk";
import { errors } from "./errors.ts";
import type { Opened, Opener } from "./opener.ts";

/** `undefined` drops invalid messages, but not those that a wrong or missing key may have failed. */
type OnError = "drop" | "fail" | undefined;

/**
 * Decrypts received messages. A message that stops the route is nacked together with the rest of its batch; the
 * messages before it are delivered first.
 */
export function decryptReceived(
  inner: Consumer,
  opener: Opener,
  onError: OnError,
  { accounting }: Pick<MiddlewareContext<unknown>, "accounting">,
): Consumer {
  let pendingError: Error | undefined;
  return wrapConsumer(inner, {
    async receive(max, signal) {
      if (pendingError) throw pendingError;
      const delivery = await inner.receive(max, signal);
      const { length } = delivery.batch;
      if (length === 0) return delivery;
      const opened = opener.open(delivery.batch);
      // Ids and metadata are still read from the received batch.
      const recycle = delivery.unsafeRecycle ? { unsafeRecycle: () => delivery.unsafeRecycle!() } : {};
      if (!opened.kept) return { ...recycle, batch: opened.batch, commit: (results) => delivery.commit(results) };

      const gap = opened.kept.findIndex((index, position) => index !== position);
      const firstFailed = gap < 0 ? opened.kept.length : gap;
      const stop = findBlockingFailure(opened, firstFailed, onError);
      if (stop?.index === 0) throw stop.error;
      pendingError = stop?.error;
      const end = stop?.index ?? length;
      const kept = opened.kept.filter((index) => index < end);
      if (kept.length < end)
        accounting.reject(end - kept.length, delivery.batch.id(firstFailed), opened.failure, {
          onError: onError === "drop" ? "drop" : undefined,
        });
      return {
        ...(stop ? {} : recycle),
        batch: stop ? opened.batch.select(kept.map((_, position) => position)) : opened.batch,
        commit(results) {
          if (!results && !stop) return delivery.commit();
          const dispositions = Array.from({ length }, (_, index) => (index < end ? ACK : NACK));
          if (results) for (const [position, index] of kept.entries()) dispositions[index] = results[position]!;
          return delivery.commit(dispositions);
        },
      };
    },
  });
}

/** Returns the first message that must stay at the source, if any. */
function findBlockingFailure({ failure, mismatch }: Opened, firstFailed: number, onError: OnError): Opened["mismatch"] {
  if (onError === "fail") return { index: firstFailed, error: failure! };
  if (onError === "drop" || !mismatch) return undefined;
  return { index: mismatch.index, error: errors.KEY_MISMATCH({}, { cause: mismatch.error }) };
}
