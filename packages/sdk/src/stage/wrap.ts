import type { Consumer, MessageBatch, Publisher } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";

/** Decorates a consumer. Methods missing from `overrides` delegate to `inner`. */
export function wrapConsumer(inner: Consumer, overrides: Pick<Consumer, "receive"> & Partial<Consumer>): Consumer {
  return {
    close: () => inner.close(),
    ...(inner.isRequest ? { isRequest: inner.isRequest.bind(inner) } : {}),
    ...(inner.status ? { status: () => inner.status!() } : {}),
    ...overrides,
  };
}

/**
 * Decorates a publisher. Methods missing from `overrides` delegate to `inner`. That includes the advance notice of a
 * batch, so a middleware that sends different batches than it receives must override it.
 */
export function wrapPublisher(inner: Publisher, overrides: Pick<Publisher, "send"> & Partial<Publisher>): Publisher {
  return {
    close: () => inner.close(),
    ...(inner.unsafePrepareSend ? { unsafePrepareSend: (batch: MessageBatch) => inner.unsafePrepareSend!(batch) } : {}),
    ...(inner.flush ? { flush: () => inner.flush!() } : {}),
    ...(inner.status ? { status: () => inner.status!() } : {}),
    ...overrides,
  };
}
