import type { InputCapabilities } from "../contract/capabilities.ts";
import type { OnError } from "../contract/disposition.ts";
import { coreErrors } from "../errors/errors.ts";
import { codeOf, findMqbError, isExhausted, kindOf, type MqbError } from "../errors/mqb-error.ts";

/** A change event that the sink was not told to apply. Dropping it by default would lose a whole change stream. */
const CHANGE_NOT_ENABLED = "MQB_CHANGE_NOT_ENABLED";

/**
 * What is done with a message that failed permanently and was not dead-lettered.
 * - `drop`: settle it as `reject` and continue. A drain then exits with 1.
 * - `tolerate`: the same, but the configuration asked for it, so the exit code is unaffected.
 * - `return`: nack it, so that a listener returns the error to the caller, and continue.
 * - `stop`: leave it at the source and fail the route. A request may get an error reply instead, so a stage must not skip
 *   the messages after it if `Requests.responds` is set.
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

  /** Whether the source keeps a nacked message for the route, instead of losing it or returning the error to a caller. */
  get redelivers(): boolean {
    return this.input.redelivery !== "none" && !this.input.listener;
  }

  /** Whether the source delivers a message again after this error of the handler or the output has reached the route. */
  isRedelivered(error: unknown): boolean {
    if (kindOf(error, "retryable") !== "permanent" || isExhausted(error)) return this.redelivers;
    return this.actionFor(error) === "stop";
  }

  /** The action for a permanent error of the handler or the output. */
  actionFor(error: unknown): FailureAction {
    const onError = findMqbError(error, (link) => link.onError !== undefined)?.onError;
    return this.action(onError ?? this.defaultFor(error));
  }

  /** Returns the policy for an error of the output that is not dropped by default. */
  defaultFor(error: unknown): OnError | undefined {
    return codeOf(error) === CHANGE_NOT_ENABLED && !this.dropsExplicitly ? "fail" : undefined;
  }
}

/**
 * Returns the error with which the action `stop` fails a route. Its hint starts with that of the cause.
 * @param record The message's location in its source, or its id.
 */
export function stopError(
  record: string,
  side: "input" | "output" | "component" | "attempts" | "letters",
  cause: unknown,
): MqbError {
  const remedy = findMqbError(cause, ({ hint }) => hint !== undefined)?.hint;
  return coreErrors.MESSAGE_FAILED({ record, side, remedy }, { cause });
}
