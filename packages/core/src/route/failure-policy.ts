import type { InputCapabilities } from "../contract/capabilities.ts";
import type { OnError } from "../contract/config-types.ts";

/**
 * What is done with a message that failed permanently and was not dead-lettered.
 * - `drop`: settle it as `reject` and continue. A drain then exits with 1.
 * - `tolerate`: the same, but the configuration asked for it, so the exit code is unaffected.
 * - `return`: nack it, so that a listener returns the error to the caller, and continue.
 * - `stop`: leave it at the source and fail the route.
 */
export type FailureAction = "drop" | "tolerate" | "return" | "stop";

/** The one implementation of `on_error`, for a route and for its middlewares. */
export class FailurePolicy {
  /** The route's policy. */
  readonly onError: OnError;
  private readonly input: Pick<InputCapabilities, "redelivery" | "listener">;
  private readonly dropsExplicitly: boolean;

  /** @param dropsExplicitly The route's configuration says `on_error: drop`, as opposed to dropping by default. */
  constructor(input: FailurePolicy["input"], onError: OnError, dropsExplicitly = false) {
    this.input = input;
    this.onError = onError;
    this.dropsExplicitly = dropsExplicitly;
  }

  /** @param onError The `on_error` of the component in which the message failed. It overrides the route's policy. */
  action(onError?: OnError): FailureAction {
    if (onError === "drop") return "tolerate";
    if ((onError ?? this.onError) === "drop") return this.dropsExplicitly ? "tolerate" : "drop";
    if (this.input.redelivery === "none") return "drop";
    return this.input.listener ? "return" : "stop";
  }
}
