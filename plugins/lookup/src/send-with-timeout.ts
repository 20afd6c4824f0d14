import type { Clock, MessageBatch, MqbError, Outcome, Publisher } from "@mqb/core/plugin";

export interface SendLimits {
  readonly clock: Clock;
  /** Undefined means no timeout. */
  readonly ms: number | undefined;
  /** Ends the wait even if the endpoint ignores it. */
  readonly signal: AbortSignal;
  readonly late: () => MqbError;
  readonly aborted: () => MqbError;
}

/** The outcomes, or one error for all requests. */
export type Sent = { readonly outcomes: readonly Outcome[] | undefined } | { readonly error: unknown };

/** Sends with a timeout. Never rejects. */
export function sendWithTimeout(publisher: Publisher, batch: MessageBatch, limits: SendLimits): Promise<Sent> {
  const { clock, ms, signal, late, aborted } = limits;
  if (signal.aborted) return Promise.resolve({ error: aborted() });
  return new Promise((resolve) => {
    const sending = ms === undefined ? undefined : new AbortController();
    let cancel = (): void => {};
    const settle = (sent: Sent): void => {
      cancel();
      signal.removeEventListener("abort", stop);
      resolve(sent);
    };
    const end = (error: MqbError): void => {
      sending?.abort(error);
      settle({ error });
    };
    const stop = (): void => end(aborted());
    if (ms !== undefined) cancel = clock.timer(ms, () => end(late()));
    signal.addEventListener("abort", stop, { once: true });
    const send = async () => publisher.send(batch, sending?.signal ?? signal);
    send().then(
      (outcomes) => settle({ outcomes }),
      (error: unknown) => settle({ error }),
    );
  });
}
