import { deepEqual, ok } from "node:assert/strict";
import type { Side } from "@mqb/core/plugin";
import { probeOf, type ProbeResult } from "../sdk-members.ts";
import { checkConfig } from "../../fakes/check-config.ts";
import { FaultProxy } from "../../fault-proxy.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { input, output, probes, requires, server, stored } from "../requirements.ts";
import { trackHandles } from "../resources.ts";
import { secretsOf } from "../secrets.ts";

/** The requirements of `mqb doctor` for an endpoint's `probe`. */
export const probing: readonly ConnectorScenario[] = [
  {
    name: "probing a working source reports no problem and consumes nothing",
    skipReason: requires(probes, input, stored),
    async run(lab) {
      await lab.seed(lab.messages(3));
      await assertProbePasses(lab, "input");
      deepEqual((await lab.remaining()).sort(), [0, 1, 2]);
    },
  },
  {
    name: "probing a working sink reports no problem and writes nothing",
    skipReason: requires(probes, output, stored),
    async run(lab) {
      await lab.seed(lab.messages(1));
      await assertProbePasses(lab, "output");
      deepEqual(await lab.stored(1), [0]);
    },
  },
  {
    name: "probing an unreachable source reports the problem without throwing",
    skipReason: requires(probes, input, server),
    run: (lab) => assertProbeFails(lab, "input"),
  },
  {
    name: "probing an unreachable sink reports the problem without throwing",
    skipReason: requires(probes, output, server),
    run: (lab) => assertProbeFails(lab, "output"),
  },
];

async function assertProbePasses(lab: ConnectorLab, side: Side): Promise<void> {
  const results = await probe(lab, side, lab.target[side]);
  ok(results.length > 0, "the probe returned no results");
  for (const { check, ok: passed, detail } of results) ok(passed, `${check}: ${detail}`);
}

async function assertProbeFails(lab: ConnectorLab, side: Side): Promise<void> {
  if (!lab.target.via) throw new TypeError("a fixture with a server must create targets with `via`");
  await using proxy = await FaultProxy.to(lab.tested.fixture.server!);
  const config = lab.target.via(proxy.address)[side];
  await proxy.refuse();
  const results = await probe(lab, side, config);
  ok(
    results.some((result) => !result.ok),
    "the probe reported no problem for an unreachable server",
  );
}

async function probe(lab: ConnectorLab, side: Side, rawConfig: unknown): Promise<readonly ProbeResult[]> {
  const { definition } = lab.subject;
  using tracker = trackHandles();
  const config = checkConfig(definition.schema, rawConfig, side);
  const results = await lab.withTimeout(probeOf(definition)!(config, lab.context(side)), "the probe");
  deepEqual(await tracker.leaked(lab.waitTimeoutMs), [], "something is left open");
  const text = JSON.stringify(results);
  for (const secret of secretsOf(definition.schema, rawConfig))
    ok(!text.includes(secret), "a probe result contains a secret");
  return results;
}
