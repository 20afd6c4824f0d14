import {
  type Consumer,
  type Delivery,
  type EndpointStatus,
  endOfInput,
  type InputCapabilities,
  isEndOfInput,
  type MiddlewareContext,
  Notifier,
  once,
  wrapConsumer,
} from "@mqb/sdk";
import type { KeyReader } from "@mqb/sdk/unstable";
import { withDueRows } from "@mqb/sql/due";
import { errors } from "./errors.ts";
import { Intake } from "./intake.ts";
import { Redelivery } from "./redelivery.ts";
import type { Store } from "./store.ts";

type Context = MiddlewareContext<InputCapabilities>;

/** Delivers the messages of `source` that need not wait, and between its batches the stored ones that are due. It owns `store`. */
export function retryConsumer(
  source: Consumer,
  store: Store,
  keyOf: KeyReader | undefined,
  context: Context,
): Consumer {
  const { accounting, acks, clock, drain } = context;
  const committed = new Notifier(clock);
  const intake = new Intake(store, keyOf, context, afterCommit);
  const redelivery = new Redelivery(store, context, afterCommit);
  const due = withDueRows({ receive: readSource, close: () => source.close() }, redelivery, clock);
  /** The `lost` signal of each delivery of the source. */
  const fromSource = new WeakMap<Delivery, AbortSignal | undefined>();
  let hasEndedEarly = false;

  function afterCommit(hasDueRow: boolean): void {
    committed.notify();
    if (hasDueRow) due.pollNow();
    // A drain that has reached its end must look again.
    if (drain && (hasDueRow || hasEndedEarly)) accounting.source.rereads += 1;
  }

  /** Waits for room first. Due rows are delivered meanwhile. */
  async function readSource(max: number, signal: AbortSignal): Promise<Delivery> {
    hasEndedEarly = store.isFull && drain !== undefined;
    if (hasEndedEarly) throw endOfInput();

    while (store.isFull || intake.isBackedUp) {
      signal.throwIfAborted();
      if (intake.isBackedUp) acks.deferredAcks?.demand();
      // Another replica may make room too.
      await committed.wait(signal, redelivery.pollMs);
    }

    const delivery = await source.receive(max, signal);
    fromSource.set(delivery, acks.ownership?.signals?.().lost);
    return delivery;
  }

  const fullError = () => errors.FULL({ table: store.name, rows: store.waiting.messages });

  return wrapConsumer(source, {
    async receive(max, signal) {
      try {
        // Admit a delivery only when the route takes it, because its read may have ended before the latest claim.
        const delivery = await due.receive(max, signal);
        return fromSource.has(delivery) ? await intake.admit(delivery, fromSource.get(delivery)) : delivery;
      } catch (error) {
        const isStuck = isEndOfInput(error) && hasEndedEarly && store.isFull && redelivery.uncommitted === 0;
        throw isStuck ? fullError() : error;
      }
    },
    close: once(async () => {
      try {
        await due.close();
        reportWaiting(store, context);
      } finally {
        await store.close();
      }
    }),
    status(): EndpointStatus {
      const inner = source.status?.() ?? { healthy: true, target: "" };
      const problem = store.isFull && inner.healthy && { healthy: false, error: fullError().message };
      return { ...inner, waiting: store.waiting, ...problem };
    },
  });
}

/** Says what a route that ends leaves in its store. */
function reportWaiting({ waiting, name }: Store, { closing, log, readOnly }: Context): void {
  if (waiting.messages === 0 || readOnly || closing()?.reason === "reconnect") return;
  log.info(`${waiting.messages} message(s) wait in ${name}; a later run tries them when they are due`);
}
