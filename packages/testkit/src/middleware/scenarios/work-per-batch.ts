import { equal, ok } from "node:assert/strict";
import { batchOf, type MessageBatch } from "@mqb/core/plugin";
import { slabOf } from "../../fakes/messages.ts";
import { receiveAll, send } from "../helpers.ts";
import type { InputScenario, MiddlewareSubject, OutputScenario } from "../types.ts";

const LARGE = 1024;
const TIMERS_TITLE = "arms no timer per message";
const MATERIALIZE_TITLE = "does not materialize messages that it need not inspect";

const inspectsMessages = ({ tested }: MiddlewareSubject): string | undefined =>
  tested.inspectsMessages ? "it inspects messages" : undefined;

export const inputWork: readonly InputScenario[] = [
  {
    name: TIMERS_TITLE,
    async run(lab) {
      lab.source.push(lab.messages(LARGE));
      const { deliveries } = await receiveAll(lab, LARGE);
      for (const delivery of deliveries) await lab.settled(delivery.commit());
      assertFewTimers(lab.context.clock.armed);
    },
  },
  {
    name: MATERIALIZE_TITLE,
    skipReason: inspectsMessages,
    async run(lab) {
      const watched = watch(slabOf(lab.messages(LARGE)));
      lab.source.push(watched.batch);
      const delivery = await lab.settled(lab.consumer.receive(LARGE, new AbortController().signal));
      await lab.settled(delivery.commit());
      equal(watched.accesses(), 0);
    },
  },
];

export const outputWork: readonly OutputScenario[] = [
  {
    name: TIMERS_TITLE,
    async run(lab) {
      await send(lab, batchOf(lab.messages(LARGE)));
      assertFewTimers(lab.context.clock.armed);
    },
  },
  {
    name: MATERIALIZE_TITLE,
    skipReason: inspectsMessages,
    async run(lab) {
      const watched = watch(slabOf(lab.messages(LARGE)));
      // The sink does not read the messages, so only the middleware can have materialized them.
      lab.sink.send = async () => undefined;
      await send(lab, watched.batch);
      equal(watched.accesses(), 0);
    },
  },
];

function assertFewTimers(armed: number): void {
  ok(armed < LARGE / 8, `${armed} timers for ${LARGE} messages`);
}

/** Wraps a batch to count accesses to its messages. */
function watch(batch: MessageBatch): { readonly batch: MessageBatch; readonly accesses: () => number } {
  let accesses = 0;
  const watching = (whole: MessageBatch): MessageBatch =>
    new Proxy(whole, {
      get(target, name) {
        if (name === "at" || name === Symbol.iterator) accesses++;
        if (name === "select") return (indices: Uint32Array) => watching(target.select(indices));
        const value: unknown = Reflect.get(target, name, target);
        return typeof value === "function" ? value.bind(target) : value;
      },
    });
  return { batch: watching(batch), accesses: () => accesses };
}
