import { deepEqual, equal } from "node:assert/strict";
import { ACK, nack } from "@mqb/core/plugin";
import { receiveAll } from "../helpers.ts";
import type { InputLab, InputScenario, MiddlewareSubject } from "../types.ts";

const requiresFilter = ({ tested }: MiddlewareSubject): string | undefined =>
  tested.filteredMessage ? undefined : "the test does not set filteredMessage";

export const inputEmptied: readonly InputScenario[] = [
  {
    name: "an emptied batch is committed in order and does not end the input",
    skipReason: requiresFilter,
    async run(lab) {
      lab.source.push(filteredMessages(lab, 3)).push(lab.messages(1, 100));
      const { deliveries, messages } = await receiveAll(lab, 1);
      equal(messages.length, 1);
      for (const delivery of deliveries) {
        await lab.settled(delivery.commit());
      }
      deepEqual(
        lab.source.deliveries.map((delivery) => delivery.commits),
        [1, 1],
      );
      equal(lab.context.accounting.get("inFlight"), 1, "filtered messages are settled and the rest are in flight");
    },
  },
  {
    name: "removed messages are acked, or rejected if they failed, and the others keep their dispositions",
    skipReason: requiresFilter,
    async run(lab) {
      const [first, second] = filteredMessages(lab, 2);
      lab.source.push([lab.message(0), first!, lab.message(1), second!, lab.message(2)]);
      const { deliveries } = await receiveAll(lab, 3);
      const dispositions = [ACK, nack(new Error("not this one")), ACK];
      for (const delivery of deliveries)
        await lab.settled(delivery.commit(dispositions.splice(0, delivery.batch.length)));
      const [delivery] = lab.source.deliveries;
      const types = (await delivery!.committed).map((disposition) => disposition.type);
      const removed = lab.context.accounting.get("rejected") > 0 ? "reject" : "ack";
      deepEqual(types, ["ack", removed, "nack", removed, "ack"]);
    },
  },
];

function filteredMessages(lab: InputLab, count: number): ReturnType<InputLab["messages"]> {
  const create = lab.subject.tested.filteredMessage!;
  return Array.from({ length: count }, (_, n) => create(n, "input"));
}

export const accountingBalances: InputScenario = {
  name: "every message from the source is accounted for",
  async run(lab) {
    const { accounting } = lab.context;
    const create = lab.subject.tested.filteredMessage;
    const filtered = create ? Array.from({ length: 3 }, (_, n) => create(n, "input")) : [];
    lab.source.push([...lab.messages(5), ...filtered]).push(lab.messages(2, 5));
    const { deliveries, messages } = await receiveAll(lab, 7);
    for (const delivery of deliveries) {
      // Count received messages as delivered, as a route would.
      accounting.settle("delivered", delivery.batch.length);
      await lab.settled(delivery.commit());
    }
    equal(messages.length, 7);
    const { inFlight, received, delivered } = accounting.snapshot();
    deepEqual({ inFlight, received, delivered }, { inFlight: 0, received: 7 + filtered.length, delivered: 7 });
    equal(accounting.imbalance(), 0);
  },
};
