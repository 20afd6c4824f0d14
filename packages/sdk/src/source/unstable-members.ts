// The members that `@mqb/sdk/unstable` adds to the handlers of a source.
import type { MaybePromise } from "@mqb/core/plugin";

declare module "./buffered-source.ts" {
  interface AckHandlers<Item> {
    /**
     * For a listener: see `Consumer.handOver`. Resolves when no further item arrives. The SDK then no longer releases the
     * client: call `release` once `successor` has resolved. `settled` waits until the route has committed every item.
     */
    handOver?(
      successor: Promise<void>,
      release: () => Promise<void>,
      settled: () => Promise<unknown>,
    ): MaybePromise<unknown>;
  }
}
