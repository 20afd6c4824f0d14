import type { SideMetrics } from "@mqb/sdk";
import { type Clock, type Consumer, type Delivery, isEndOfInput, kindOf, wrapConsumer } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";

/** Records receive and commit metrics, once per batch. */
export function measuredConsumer(inner: Consumer, side: SideMetrics, clock: Clock): Consumer {
  return wrapConsumer(inner, {
    async receive(max, signal) {
      const start = clock.monotonic();
      let delivery: Delivery;
      try {
        delivery = await inner.receive(max, signal);
      } catch (error) {
        // An aborted receive is not a failure.
        if (!signal.aborted && !isEndOfInput(error)) side.failed(kindOf(error, "connection"), 1);
        throw error;
      }
      const { batch } = delivery;
      if (batch.length === 0) return delivery;
      const received = clock.monotonic();
      side.count(batch.length, batch.length, batch.byteLength, received - start);
      return measuredDelivery(delivery, side, clock, received);
    },
    close() {
      side.abandonUncommitted();
      return inner.close();
    },
  });
}

function measuredDelivery(delivery: Delivery, side: SideMetrics, clock: Clock, received: number): Delivery {
  const end = side.begin(delivery.batch.length, received);
  return {
    ...delivery,
    unsafeRecycle: () => delivery.unsafeRecycle?.(),
    async commit(dispositions) {
      try {
        await delivery.commit(dispositions);
      } catch (error) {
        side.failed(kindOf(error, "connection"), 1);
        throw error;
      } finally {
        end();
      }
      side.commits.observe((clock.monotonic() - received) / 1000);
    },
  };
}
