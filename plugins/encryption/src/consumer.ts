import type { Consumer, MiddlewareContext, OnError } from "@mqb/sdk";
import { DeliveryMapper, wrapConsumer } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { errors } from "./errors.ts";
import type { Opener } from "./opener.ts";

/**
 * Decrypts received messages.
 * @param onError If unset, damaged messages follow the route's policy, and those that a wrong or missing key may have
 *   failed stay at the source.
 */
export function decryptReceived(
  inner: Consumer,
  opener: Opener,
  onError: OnError | undefined,
  { accounting }: Pick<MiddlewareContext<unknown>, "accounting">,
): Consumer {
  const mapper = new DeliveryMapper(accounting);
  return wrapConsumer(inner, {
    async receive(max, signal) {
      mapper.throwIfStopped();
      const delivery = await inner.receive(max, signal);
      if (delivery.batch.length === 0) return delivery;
      const { batch, kept, failures, mismatch } = opener.open(delivery.batch);
      const invalid = failures.map(({ index, error }) => ({ index, error, onError }));
      const blocked =
        mismatch && !onError
          ? { index: mismatch.index, error: errors.KEY_MISMATCH({}, { cause: mismatch.error }) }
          : undefined;
      return {
        ...mapper.map(delivery, { batch, origins: kept, invalid, blocked }),
        // Ids and metadata are still read from the received batch.
        ...(delivery.unsafeRecycle && { unsafeRecycle: () => delivery.unsafeRecycle!() }),
      };
    },
  });
}
