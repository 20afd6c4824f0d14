import { deepEqual, equal } from "node:assert/strict";
import { eventually } from "../../wait.ts";
import type { ConnectorScenario } from "../lab.ts";
import { startProxy, via } from "../proxy.ts";
import { input, output, requires, server, shares, stored } from "../requirements.ts";

/** Routes with the same connection settings share one client until the last of them closes. */
export const sharing: readonly ConnectorScenario[] = [
  {
    name: "two sinks with the same settings share one connection, which lasts until both are closed",
    skipReason: requires(output, server, shares("output"), stored),
    async run(lab) {
      await using proxy = await startProxy(lab);
      const { output: config } = via(lab, proxy);
      const first = await lab.publisher({ config });
      await lab.send(first, lab.messages(1));
      const { accepted } = proxy;
      const second = await lab.publisher({ config });
      await lab.send(second, lab.messages(1, 1));
      equal(proxy.accepted, accepted, "connections that were opened");
      await lab.withTimeout(first.close(), "closing the first sink");
      await lab.send(second, lab.messages(1, 2));
      await lab.withTimeout(second.close(), "closing the second sink");
      await eventually(() => proxy.connections === 0, "the connection to end", lab.waitTimeoutMs);
      deepEqual(lab.scope.held, [], "shared resources that were not released");
      deepEqual(await lab.stored(3), [0, 1, 2]);
    },
  },
  {
    name: "two sources with the same settings share one connection, which lasts until both are closed",
    skipReason: requires(input, server, shares("input"), stored),
    async run(lab) {
      await using proxy = await startProxy(lab);
      const { input: config } = via(lab, proxy);
      await lab.seed(lab.messages(1));
      const first = lab.reader({ config });
      await first.commit(await first.take(1));
      const { accepted } = proxy;
      const second = lab.reader({ config });
      await second.open();
      await first.close();
      await lab.seed(lab.messages(1, 1));
      await second.commit(await second.take(1));
      equal(proxy.accepted, accepted, "connections that were opened");
      await second.close();
      await eventually(() => proxy.connections === 0, "the connection to end", lab.waitTimeoutMs);
      deepEqual(lab.scope.held, [], "shared resources that were not released");
    },
  },
];
