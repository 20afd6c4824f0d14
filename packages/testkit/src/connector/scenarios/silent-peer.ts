import { deepEqual } from "node:assert/strict";
import { isPending } from "../../wait/eventually.ts";
import type { ConnectorScenario } from "../lab.ts";
import { proxyOf, via } from "../proxied.ts";
import { detectsDeadPeer, input, server, stored, unless } from "../skip-reasons.ts";

export const silentPeer: ConnectorScenario = {
  name: "a source detects a dead peer and resumes after it is reopened",
  skipReason: unless(input, server, stored, detectsDeadPeer),
  async run(lab) {
    await using proxy = await proxyOf(lab);
    await lab.seed(lab.messages(1));
    const reader = lab.reader({ config: via(lab, proxy).input, reopens: true });
    await reader.commit(await reader.take(1));
    const waiting = reader.take(1);
    waiting.catch(() => {});
    await isPending(waiting);
    proxy.abandon();
    await lab.seed(lab.messages(1, 1));
    deepEqual([...new Set((await waiting).numbers)], [1]);
    await reader.close();
  },
};
