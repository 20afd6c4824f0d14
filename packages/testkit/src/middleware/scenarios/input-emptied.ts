import { deepEqual, equal } from "node:assert/strict";
import { ACK, nack } from "@mqb/core/plugin";
import { receiveAll } from "../receive.ts";
import type { InputLab, InputScenario, MiddlewareSubject } from "../types.ts";

const removesNothing = ({ tested }: MiddlewareSubject): string | undefined =>
  tested.filteredMessage ? undefined : "the test gives no message that it removes";

export const inputEmptied: readonly InputScenario[] = [
  {
    name: "an emptied batch is committed in order and does not end the input",
    skipReason: removesNothing,
    async run(lab) {
      lab.source.push(removed(lab, 3)).push(lab.messages(1, 100));
      const { deliveries, messages } = await receiveAll(lab, 1);
      equal(messages.length, 1);
      for (const delivery of deliveries) {
        await lab.settled(delivery.commit());
      }
      deepEqual(
        lab.source.deliveries.map((given) => given.commits),
        [1, 1],
      );
      equal(lab.context.accounting.get("inFlight"), 1, "filtered messages are settled and the rest are in flight");
    },
  },
  {
    name: "filtered messages are acked and the others keep their dispositions",
    skipReason: removesNothing,
    async run(lab) {
      const [first, second] = removed(lab, 2);
      lab.source.push([lab.message(0), first!, lab.message(1), second!, lab.message(2)]);
      const { deliveries } = await receiveAll(lab, 3);
      const kept = [ACK, nack(new Error("not this one")), ACK];
      for (const delivery of deliveries) await lab.settled(delivery.commit(kept.splice(0, delivery.batch.length)));
      const [given] = lab.source.deliveries;
      const types = (await given!.committed).map((one) => one.type);
      deepEqual(types, ["ack", "ack", "nack", "ack", "ack"]);
    },
  },
];

function removed(lab: InputLab, count: number): ReturnType<InputLab["messages"]> {
  const make = lab.subject.tested.filteredMessage!;
  return Array.from({ length: count }, (_, n) => make(n, "input"));
}
