import { failed, type OpenContext, type Outcome } from "@mqb/core/plugin";
import { errors } from "../errors.ts";

interface Context extends Pick<OpenContext, "drain"> {
  readonly config: { readonly require_subscriber?: boolean | null | undefined };
  readonly target: string;
}

/**
 * Decides what a pub/sub sink does with a message that the server has given to no subscriber. A service discards it, because that
 * is what pub/sub means. A drain fails it, because it would otherwise empty its source and report success. The option
 * `require_subscriber` overrides both.
 *
 * @param isFromMessage Each message selects its own topic, so a missing subscriber rejects only that message. With a constant
 *   topic it is an outage, and the messages stay at the source.
 * @returns The outcome of such a message, or `undefined` if the sink accepts it.
 * @example
 * const unreceived = requireSubscriber(context, destination.constant === undefined);
 * const outcome = receivers === 0 && unreceived ? unreceived : ACCEPTED;
 */
export function requireSubscriber({ config, drain, target }: Context, isFromMessage: boolean): Outcome | undefined {
  if (!(config.require_subscriber ?? drain !== undefined)) return undefined;

  const hint = "start a subscriber first, or set require_subscriber=false to discard such messages";
  const error = isFromMessage ? errors.REJECTED : errors.UNAVAILABLE;
  return failed(error({ target, reason: "no subscriber receives the message" }, { hint }));
}
