import { orAborted } from "../../contract/abort.ts";
import { failed, type Outcome } from "../../contract/disposition.ts";
import type { Publisher } from "../../contract/endpoint.ts";
import { classify } from "../../errors/classify.ts";
import { MqbError } from "../../errors/mqb-error.ts";
import { Semaphore } from "../../util/async.ts";

/**
 * Lets several callers share a sink that declares `ordered`. A send that need not wait starts synchronously, so that a `flush`
 * right after it covers its messages. A send that is aborted while it waits never starts.
 */
export function serialized(inner: Publisher): Publisher {
  const mutex = new Semaphore(1);
  return withSend(inner, async (batch, signal) => {
    const queued = mutex.acquire();
    try {
      if (queued) await orAborted(queued, signal);
    } catch (error) {
      void queued?.then(() => mutex.release());
      throw error;
    }

    try {
      return await inner.send(batch, signal);
    } finally {
      mutex.release();
    }
  });
}

/**
 * A bulk write may continue after one of its records has failed. The retry of that record would then overwrite a newer value,
 * so the records after it are reported as not written, and are written again after it.
 */
export function withoutOvertaking(inner: Publisher, label: string): Publisher {
  return withSend(inner, async (batch, signal) => {
    const outcomes = await inner.send(batch, signal);
    const first = outcomes?.findIndex(isUnfinished) ?? -1;
    if (first < 0) return outcomes;

    const reason = `to be written to ${label} again, because an earlier message failed`;
    const overtaking = failed(new MqbError("MQB_NOT_ATTEMPTED", "connection", reason));
    return outcomes?.map((outcome, index) => (index > first && outcome.type !== "failed" ? overtaking : outcome));
  });
}

export function withSend(inner: Publisher, send: Publisher["send"]): Publisher {
  const outer: Publisher = { send, close: () => inner.close() };
  if (inner.flush) outer.flush = inner.flush.bind(inner);
  if (inner.status) outer.status = inner.status.bind(inner);
  if (inner.unsafePrepareSend) outer.unsafePrepareSend = inner.unsafePrepareSend.bind(inner);
  return outer;
}

/** Whether a message with this outcome may be sent again. On an ordered route, nothing may overtake it. */
export function isUnfinished(outcome: Outcome): boolean {
  return outcome.type === "failed" && classify(outcome.error) !== "invalid";
}
