import { equal, ok } from "node:assert/strict";
import type { EndpointStatus } from "@mqb/core/plugin";
import { eventually } from "../../wait/eventually.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { secretsOf } from "../secrets.ts";
import { input, output, unless } from "../skip-reasons.ts";

export const status: readonly ConnectorScenario[] = [
  {
    name: "the status of an open source is healthy, names its target and contains no secret",
    skipReason: unless(input),
    async run(lab) {
      if (!lab.tested.fixture.ephemeral) await lab.seed(lab.messages(1));
      const consumer = await lab.consumer();
      await showsState(lab, () => consumer.status?.(), lab.target.input);
    },
  },
  {
    name: "the status of an open sink is healthy, names its target and contains no secret",
    skipReason: unless(output),
    async run(lab) {
      const publisher = await lab.publisher();
      await showsState(lab, () => publisher.status?.(), lab.target.output);
    },
  },
];

async function showsState(
  lab: ConnectorLab,
  readStatus: () => EndpointStatus | undefined,
  config: unknown,
): Promise<void> {
  // `status()` is optional, which is known only once the endpoint is open.
  if (readStatus() === undefined) return;
  const state = await eventually(
    () => readStatus()?.healthy && readStatus(),
    "the status to be healthy",
    lab.waitTimeoutMs,
  );
  ok(state.target.length > 0, "the status has no target");
  equal(state.error, undefined, "a healthy endpoint has no error");
  for (const depth of [state.pending, state.capacity]) ok(depth === undefined || depth >= 0);
  const text = JSON.stringify(state);
  for (const secret of secretsOf(lab.subject.definition.schema, config)) {
    ok(!text.includes(secret), `the status contains a secret: ${text}`);
  }
}
