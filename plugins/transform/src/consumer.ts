import type { Consumer, MiddlewareContext } from "@mqb/sdk";
import { DeliveryMapper, wrapConsumer } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { errors } from "./errors.ts";
import type { Transformer } from "./transformer.ts";

export type TransformContext = Pick<MiddlewareContext<unknown>, "accounting">;

/** Transforms received messages. Those that fail follow the route's `on_error`. */
export function transformReceived(inner: Consumer, transformer: Transformer, context: TransformContext): Consumer {
  const mapper = new DeliveryMapper(context.accounting);
  return wrapConsumer(inner, {
    async receive(max, signal) {
      mapper.throwIfStopped();
      const delivery = await inner.receive(max, signal);
      if (delivery.batch.length === 0) return delivery;
      const { batch, kept, rejected, release } = transformer.run(delivery.batch);
      const invalid = rejected.map(({ index, failure }) => ({ index, error: errors.FAILED(failure) }));
      return {
        ...mapper.map(delivery, { batch, origins: kept, invalid }),
        unsafeRecycle() {
          release();
          delivery.unsafeRecycle?.();
        },
      };
    },
  });
}
