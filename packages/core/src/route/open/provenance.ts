import type { ResolvedEndpoint } from "../../config/resolve.ts";
import type { OutputCapabilities } from "../../contract/capabilities.ts";
import { replied } from "../../contract/disposition.ts";
import type { Consumer, Publisher } from "../../contract/endpoint.ts";
import type { Logger } from "../../contract/log.ts";
import { batchOf, inheritPositions, type MessageBatch } from "../../message/batch.ts";
import {
  addressSystem,
  configuredValue,
  Message,
  type Metadata,
  NO_METADATA,
  RECEIVED_PREFIX,
  SENDER_PREFIX,
} from "../../message/message.ts";

/** The metadata keys whose sender the outputs of one connection need to know. See `OutputCapabilities.guardedKeys`. */
export class GuardedKeys {
  private readonly keys = new Set<string>();
  private readonly log: Logger;
  private savesMetadata = false;
  private hasWarned = false;

  constructor(log: Logger) {
    this.log = log;
  }

  /** Adds the keys of an endpoint and of those nested in it, which may open later. */
  collect({ output, middlewares, children }: ResolvedEndpoint): void {
    const transport = output && ((middlewares[0]?.below ?? output) as OutputCapabilities);
    for (const key of transport?.guardedKeys ?? []) this.keys.add(normalize(key));
    if (output?.savesMetadata) this.savesMetadata = true;
    for (const child of children) this.collect(child);
    for (const middleware of middlewares) for (const child of middleware.children) this.collect(child);
  }

  /**
   * Marks the guarded metadata that `inner` delivers as the sender's.
   * @param system The broker that `inner` reads. It sets its own address, so that of any other system is a sender's header.
   */
  markReceived(inner: Consumer, system: string | undefined): Consumer {
    const broker = this.savesMetadata ? system : undefined;
    if (this.keys.size === 0 && broker === undefined) return inner;
    return {
      receive: async (max, signal) => {
        const delivery = await inner.receive(max, signal);
        const batch = this.markBatch(delivery.batch, broker);
        if (batch === delivery.batch) return delivery;
        const unsafeRecycle = () => delivery.unsafeRecycle?.();
        return {
          batch,
          unsafeRecycle,
          unsafeDetach: () => delivery.unsafeDetach?.(),
          commitPart: delivery.commitPart?.bind(delivery),
          commit: (dispositions) => delivery.commit(dispositions),
        };
      },
      close: () => inner.close(),
      ...(inner.status && { status: () => inner.status!() }),
    };
  }

  /** The same for the replies of `inner`, which a structural endpoint may send to another output. */
  markReplies(inner: Publisher): Publisher {
    if (this.keys.size === 0) return inner;
    return {
      send: async (batch, signal) =>
        (await inner.send(batch, signal))?.map((outcome, index) => {
          if (outcome.type !== "replied") return outcome;
          return replied(this.mark(outcome.message, batch.metadata(index)));
        }),
      close: () => inner.close(),
      ...(inner.flush && { flush: () => inner.flush!() }),
      ...(inner.status && { status: () => inner.status!() }),
      ...(inner.unsafePrepareSend && { unsafePrepareSend: (batch) => inner.unsafePrepareSend!(batch) }),
    };
  }

  private markBatch(batch: MessageBatch, broker: string | undefined): MessageBatch {
    let first = 0;
    while (first < batch.length && this.marksOf(batch.metadata(first), NO_METADATA, broker).length === 0) first += 1;
    if (first === batch.length) return batch;
    const messages = Array.from(batch, (message) => this.mark(message, NO_METADATA, broker));
    return inheritPositions(batchOf(messages, batch.shared), batch);
  }

  private mark(message: Message, request: Metadata, broker?: string): Message {
    const marks = this.marksOf(message.metadata, request, broker);
    if (marks.length === 0) return message;
    return new Message(message.payload, new Map([...message.metadata, ...marks]), message.id);
  }

  /** A reply that repeats a configured value of its `request` does not make it the sender's. */
  private marksOf(metadata: Metadata, request: Metadata, broker: string | undefined): [string, string][] {
    const marks: [string, string][] = [];
    for (const [key, value] of metadata) {
      const isForeign = broker !== undefined && (addressSystem(key) ?? broker) !== broker;
      if (isForeign && !this.hasWarned) {
        this.hasWarned = true;
        this.log.warn(
          `where the header ${key} is saved, it is named ${SENDER_PREFIX}${key}, so that a restore does not obey it`,
        );
      }
      if ((isForeign || this.isGuarded(key)) && configuredValue(request, key) !== value) {
        marks.push([RECEIVED_PREFIX + key, value]);
      }
    }
    return marks;
  }

  private isGuarded(key: string): boolean {
    if (this.keys.has("*") && !key.startsWith("mqb.")) return true;
    return this.keys.size > 0 && this.keys.has(normalize(key));
  }
}

function normalize(key: string): string {
  return key.toLowerCase().replaceAll("_", "-");
}
