import { deepEqual } from "node:assert/strict";
import { freshId, type Idempotence, type Message } from "@mqb/core/plugin";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { idempotent, requires, stored } from "../requirements.ts";

const COUNT = 10;

/** After a reconnect, a route resends through a new publisher. */
export const duplicates: ConnectorScenario = {
  name: "a message that is resent after the sink is reopened is stored once",
  skipReason: requires(idempotent, stored),
  async run(lab) {
    const sent = lab.messages(COUNT);
    await sendOnce(lab, sent);
    await sendOnce(lab, [
      ...sent.slice(4).map((message) => replayed(message, lab.subject.output!.idempotent)),
      ...lab.messages(2, COUNT),
    ]);
    deepEqual(
      await lab.stored(COUNT + 2),
      Array.from({ length: COUNT + 2 }, (_, n) => n),
    );
  },
};

/** Changes what the sink does not declare to depend on, as a source without stable ids does. */
function replayed(message: Message, idempotence: Idempotence | false): Message {
  const parts = idempotence ? [...idempotence.key, ...(idempotence.values ?? [])] : [];
  return message.with({
    ...(!parts.includes("id") && { id: freshId() }),
    ...(!parts.includes("metadata") && { metadata: { replayed: "true" } }),
  });
}

async function sendOnce(lab: ConnectorLab, sent: ReturnType<ConnectorLab["messages"]>): Promise<void> {
  const publisher = await lab.publisher();
  await lab.send(publisher, sent);
  await lab.withTimeout(Promise.resolve(publisher.flush?.()), "a flush");
  await lab.withTimeout(publisher.close(), "closing the sink");
}
