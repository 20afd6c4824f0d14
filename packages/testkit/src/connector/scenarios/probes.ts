import { deepEqual, ok } from "node:assert/strict";
import type { ProbeResult, Side } from "@mqb/core/plugin";
import { checkConfig } from "../../fakes/check-config.ts";
import { FaultProxy } from "../../proxy/fault-proxy.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { newResources } from "../resources.ts";
import { secretsOf } from "../secrets.ts";
import { input, output, probes, server, stored, unless } from "../skip-reasons.ts";

/** The requirements of `mqb doctor` for an endpoint's `probe`. */
export const probing: readonly ConnectorScenario[] = [
  {
    name: "probing a working source reports no problem and consumes nothing",
    skipReason: unless(probes, input, stored),
    async run(lab) {
      await lab.seed(lab.messages(3));
      await findsNothingWrong(lab, "input");
      deepEqual((await lab.rest()).sort(), [0, 1, 2]);
    },
  },
  {
    name: "probing a working sink reports no problem and writes nothing",
    skipReason: unless(probes, output, stored),
    async run(lab) {
      await lab.seed(lab.messages(1));
      await findsNothingWrong(lab, "output");
      deepEqual(await lab.stored(1), [0]);
    },
  },
  {
    name: "probing an unreachable source reports the problem without throwing",
    skipReason: unless(probes, input, server),
    run: (lab) => saysUnreachable(lab, "input"),
  },
  {
    name: "probing an unreachable sink reports the problem without throwing",
    skipReason: unless(probes, output, server),
    run: (lab) => saysUnreachable(lab, "output"),
  },
];

async function findsNothingWrong(lab: ConnectorLab, side: Side): Promise<void> {
  const findings = await probe(lab, side, lab.target[side]);
  ok(findings.length > 0, "the probe returned no results");
  for (const { check, ok: fine, detail } of findings) ok(fine, `${check}: ${detail}`);
}

async function saysUnreachable(lab: ConnectorLab, side: Side): Promise<void> {
  if (!lab.target.via) throw new TypeError("a fixture with a server must create targets with `via`");
  await using proxy = await FaultProxy.to(lab.tested.fixture.server!);
  const config = lab.target.via(proxy.address)[side];
  await proxy.refuse();
  const findings = await probe(lab, side, config);
  ok(
    findings.some((finding) => !finding.ok),
    "the probe reported no problem for an unreachable server",
  );
}

async function probe(lab: ConnectorLab, side: Side, written: unknown): Promise<readonly ProbeResult[]> {
  const { definition } = lab.subject;
  using opened = newResources();
  const config = checkConfig(definition.schema, written, side);
  const findings = await lab.withTimeout(definition.probe!(config, lab.context(side)), "the probe");
  deepEqual(await opened.left(lab.waitTimeoutMs), [], "something is left open");
  const text = JSON.stringify(findings);
  for (const secret of secretsOf(definition.schema, written))
    ok(!text.includes(secret), "a probe result contains a secret");
  return findings;
}
