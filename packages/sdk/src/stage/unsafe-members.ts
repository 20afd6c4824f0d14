// The members that `@mqb/sdk/unstable` adds to stages, in addition to those of core.
import type {} from "@mqb/core/unstable";

declare module "./types.ts" {
  interface Stage {
    /**
     * Guarantees that `process` is synchronous and has no visible effects. An output then runs it for a queued batch while an
     * earlier one is being written. See `Publisher.unsafePrepareSend`.
     */
    readonly unsafeRunsEarly?: boolean;
  }

  interface StageResult {
    /** Recycles the memory of `batch`. Called only if buffer reuse is on, when nothing references the batch any more. */
    unsafeRelease?(): void;
  }
}
