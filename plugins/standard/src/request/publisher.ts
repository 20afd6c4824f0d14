import {
  ACCEPTED,
  batchOf,
  describeError,
  type EndpointStatus,
  kindOf,
  type Logger,
  type Message,
  type MessageBatch,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import { closeAll, flushAll } from "../structural/lifecycle.ts";
import { sendPart } from "../structural/send-parts.ts";

export interface RequestSetup {
  readonly to: Publisher;
  readonly forward: Publisher;
  /** Whether the replies and failures of `to` are discarded. */
  readonly discards: boolean;
  /** Whether `forward` replies to the sender. */
  readonly repliesToSender: boolean;
  readonly route: string;
  readonly log: Logger;
}

/** Sends each message to `to` and forwards the replies in message order, in one send. */
export class RequestPublisher implements Publisher {
  private readonly setup: RequestSetup;
  private failing = false;

  constructor(setup: RequestSetup) {
    this.setup = setup;
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const requested = await this.sendRequests(batch, signal);
    if (this.setup.discards) return undefined;
    // There are no replies to forward.
    if (!requested) return undefined;
    const positions: number[] = [];
    const messages: Message[] = [];
    requested.forEach((outcome, index) => {
      if (outcome.type === "replied") messages.push(outcome.message);
      else if (outcome.type === "failed" && this.forwardsOriginal(outcome.error, signal))
        messages.push(batch.at(index));
      else return;
      positions.push(index);
    });
    if (messages.length === 0) return requested;
    const forwarded = await sendPart(
      { publisher: this.setup.forward, path: "forward_to", batch: batchOf(messages) },
      signal,
    );
    const outcomes = requested.slice();
    positions.forEach((at, i) => {
      outcomes[at] = finalOutcome(requested[at]!, forwarded?.[i] ?? ACCEPTED);
    });
    return outcomes;
  }

  flush(): Promise<void> {
    return flushAll([this.setup.to, this.setup.forward]);
  }

  close(): Promise<void> {
    return closeAll([this.setup.to, this.setup.forward]);
  }

  status(): EndpointStatus {
    const { discards } = this.setup;
    const to = this.setup.to.status?.() ?? { healthy: true, target: "" };
    const forward = this.setup.forward.status?.() ?? { healthy: true, target: "" };
    return {
      // Discarded failures do not affect health.
      healthy: (discards || to.healthy) && forward.healthy,
      target: `${to.target} -> ${forward.target}`,
      ...(!discards && to.error !== undefined ? { error: to.error } : {}),
      details: { to, forward_to: forward },
    };
  }

  private async sendRequests(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const outcomes = await sendPart({ publisher: this.setup.to, path: "to", batch }, signal);
    this.warnOnFailure(outcomes);
    return outcomes;
  }

  /**
   * Whether the original message is forwarded instead of a reply. Requests aborted by a stop are redelivered instead.
   */
  private forwardsOriginal(error: unknown, signal: AbortSignal): boolean {
    return !this.setup.repliesToSender && !signal.aborted && kindOf(error, "retryable") !== "config";
  }

  /** Warns when requests start to fail, not for every batch. */
  private warnOnFailure(outcomes: readonly Outcome[] | undefined): void {
    const { log, route, discards, repliesToSender } = this.setup;
    const first = outcomes?.find((item) => item.type === "failed");
    if (!first || repliesToSender) {
      this.failing = false;
      return;
    }
    const count = outcomes!.filter((item) => item.type === "failed").length;
    const consequence = discards
      ? "the failures are discarded"
      : "the original messages are forwarded instead of replies";
    const text = `${count} request(s) failed, ${consequence}: ${describeError(first.error)}`;
    log[this.failing ? "debug" : "warn"](text, { route });
    this.failing = true;
  }
}

/** A message that was forwarded after a failed request must not be returned as a reply. */
function finalOutcome(requested: Outcome, forwarded: Outcome): Outcome {
  return requested.type === "failed" && forwarded.type === "replied" ? requested : forwarded;
}
