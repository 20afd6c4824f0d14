import { eventually } from "../../wait/eventually.ts";
import type { ConnectorScenario } from "../lab.ts";
import { proxyOf, via } from "../proxied.ts";
import { acknowledges, counts, server, sinkAcknowledges, stored, unless } from "../skip-reasons.ts";

const WAITING = 20;

export const statusNumbers: readonly ConnectorScenario[] = [
  {
    name: "the status of a source reports the backlog, and zero after the last commit",
    skipReason: unless(acknowledges, counts, stored),
    async run(lab) {
      await lab.seed(lab.messages(WAITING));
      const reader = lab.reader();
      const consumer = await reader.open();
      const pending = (count: number) => () => consumer.status?.().pending === count;
      await eventually(pending(WAITING), `a backlog of ${WAITING} in the status`, lab.waitTimeoutMs);
      await reader.commit(await reader.take(WAITING));
      await eventually(pending(0), "an empty backlog in the status", lab.waitTimeoutMs);
    },
  },
  {
    name: "the status of a sink reports a lost connection",
    skipReason: unless(sinkAcknowledges, server),
    async run(lab) {
      await using proxy = await proxyOf(lab);
      const publisher = await lab.publisher({ config: via(lab, proxy).output });
      await lab.send(publisher, lab.messages(1));
      await proxy.refuse();
      proxy.disconnect();
      // A sink without a persistent connection detects the failure on its next request.
      await lab.withTimeout(Promise.allSettled([lab.send(publisher, lab.messages(1, 1))]), "the end of a send");
      await eventually(() => publisher.status?.().healthy !== true, "an unhealthy status", lab.waitTimeoutMs);
    },
  },
];
