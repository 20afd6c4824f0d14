import type { Consumer, Delivery } from "../../contract/endpoint.ts";
import { type Accounting, retainedBytes, type SourceActivity } from "../status/accounting.ts";

/** Wraps a transport to count its messages and record its activity before middlewares can remove or buffer anything. */
export function countingConsumer(inner: Consumer, accounting: Accounting): Consumer {
  const { source } = accounting;
  const count = (delivery: Delivery): Delivery => {
    const { batch } = delivery;
    if (batch.length > 0) source.reads += 1;
    source.bytes += retainedBytes(batch);
    source.timeMs ??= batch.sourceTimeMs;
    if (batch.length > 0) source.onInMiddlewares?.(true);
    accounting.receive(batch.length);
    return {
      batch,
      unsafeRecycle: () => delivery.unsafeRecycle?.(),
      unsafeDetach: () => countAck(delivery.unsafeDetach?.(), source),
      commitPart: delivery.commitPart?.bind(delivery),
      commit(dispositions) {
        if (dispositions?.some(({ type }) => type === "nack")) source.rereads += 1;
        else if (batch.length > 0) source.acks += 1;
        source.ackedMessages += dispositions?.filter(({ type }) => type !== "nack").length ?? batch.length;
        return delivery.commit(dispositions);
      },
    };
  };
  const receive: Consumer["receive"] = (max, signal) => {
    source.onInMiddlewares?.(false);
    return inner.receive(max, signal).then(count);
  };
  return { receive, close: () => inner.close(), ...(inner.status && { status: () => inner.status!() }) };
}

function countAck(ack: (() => Promise<void>) | undefined, source: SourceActivity): typeof ack {
  if (!ack) return undefined;
  return () => {
    source.acks += 1;
    return ack();
  };
}
