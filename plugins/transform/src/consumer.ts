import { ACK, type Consumer, type Disposition, type MiddlewareContext, scatter } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { errors } from "./errors.ts";
import { failureText, type Transformer } from "./transformer.ts";

export type TransformContext = Pick<MiddlewareContext<unknown>, "accounting" | "log" | "route">;

/** Transforms received messages. Rejected messages are removed from the batch and acked. */
export function transformReceived(inner: Consumer, transformer: Transformer, context: TransformContext): Consumer {
  return {
    close: () => inner.close(),
    ...(inner.status ? { status: () => inner.status!() } : {}),
    async receive(max, signal) {
      const delivery = await inner.receive(max, signal);
      const { length } = delivery.batch;
      if (length === 0) return delivery;
      const { batch, kept, rejected, release: free } = transformer.run(delivery.batch);
      const unsafeRecycle = (): void => {
        free();
        delivery.unsafeRecycle?.();
      };
      if (!kept) return { batch, commit: (dispositions) => delivery.commit(dispositions), unsafeRecycle };
      const { index, failure } = rejected[0]!;
      const location = delivery.batch.locate?.(index);
      context.accounting.reject(rejected.length, delivery.batch.id(index), errors.FAILED(failure), {
        log: false,
        location,
      });
      const first = failureText(failure) + (location === undefined ? "" : ` (${location})`);
      context.log.warn(`${rejected.length} message(s) were rejected and dropped; the first one: ${first}`, {
        route: context.route,
      });
      return {
        batch,
        unsafeRecycle,
        commit: (dispositions) =>
          delivery.commit(dispositions && scatter<Disposition>(length, kept, dispositions, ACK, ACK)),
      };
    },
  };
}
