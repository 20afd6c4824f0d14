import { deepEqual } from "node:assert/strict";
import type { Runner } from "../runner.ts";
import { applies, registerSuite } from "../suite.ts";
import { declared } from "./declared.ts";
import type { ConnectorScenario } from "./lab.ts";
import { ConnectorLab } from "./lab.ts";
import { acks } from "./scenarios/acks.ts";
import { backPressure } from "./scenarios/back-pressure.ts";
import { badConfig } from "./scenarios/bad-config.ts";
import { batches } from "./scenarios/batches.ts";
import { bufferReuse } from "./scenarios/buffer-reuse.ts";
import { closing } from "./scenarios/closing.ts";
import { closingBlocked } from "./scenarios/closing-blocked.ts";
import { commitOrder } from "./scenarios/commit-order.ts";
import { crashes } from "./scenarios/crashes.ts";
import { draining } from "./scenarios/draining.ts";
import { duplicates } from "./scenarios/duplicates.ts";
import { earlyCommit } from "./scenarios/early-commit.ts";
import { environmentFaults } from "./scenarios/environment-fault.ts";
import { failFast } from "./scenarios/fail-fast.ts";
import { handlers } from "./scenarios/handlers.ts";
import { handles } from "./scenarios/handles.ts";
import { headerKinds } from "./scenarios/header-kinds.ts";
import { idleClients } from "./scenarios/idle-clients.ts";
import { ids } from "./scenarios/ids.ts";
import { keyOrder } from "./scenarios/key-order.ts";
import { limited } from "./scenarios/limits.ts";
import { liveDrain } from "./scenarios/live-drain.ts";
import { liveTraffic } from "./scenarios/live-traffic.ts";
import { lostHandles } from "./scenarios/lost-handles.ts";
import { metadata } from "./scenarios/metadata.ts";
import { nacks } from "./scenarios/nacks.ts";
import { networkFailures } from "./scenarios/network-failures.ts";
import { manyMessages, payloads } from "./scenarios/payloads.ts";
import { probing } from "./scenarios/probes.ts";
import { publishing } from "./scenarios/publishing.ts";
import { receiveLimit } from "./scenarios/receive-limit.ts";
import { reconnecting } from "./scenarios/reconnecting.ts";
import { replies } from "./scenarios/replies.ts";
import { serverGone } from "./scenarios/server-gone.ts";
import { sharing } from "./scenarios/sharing.ts";
import { signals } from "./scenarios/signals.ts";
import { silentPeer } from "./scenarios/silent-peer.ts";
import { stalledSink } from "./scenarios/stalled-sink.ts";
import { status } from "./scenarios/status.ts";
import { statusNumbers } from "./scenarios/status-numbers.ts";
import type { ConnectorSubject, ConnectorUnderTest, TestTarget } from "./types.ts";

export const connectorScenarios: readonly ConnectorScenario[] = [
  ...payloads,
  manyMessages,
  ...metadata,
  ...headerKinds,
  ...ids,
  ...batches,
  receiveLimit,
  ...acks,
  ...nacks,
  ...crashes,
  ...commitOrder,
  ...keyOrder,
  earlyCommit,
  ...draining,
  liveDrain,
  liveTraffic,
  limited,
  ...handlers,
  ...publishing,
  bufferReuse,
  duplicates,
  ...replies,
  ...closing,
  ...closingBlocked,
  ...idleClients,
  ...signals,
  ...status,
  ...statusNumbers,
  ...badConfig,
  failFast,
  ...probing,
  ...handles,
  lostHandles,
  ...backPressure,
  stalledSink,
  ...networkFailures,
  silentPeer,
  ...sharing,
  ...serverGone,
  ...reconnecting,
];

const smokeScenarios: readonly ConnectorScenario[] = [
  ...payloads,
  ...metadata,
  ...ids,
  acks[0]!,
  nacks[0]!,
  draining[0]!,
  ...publishing,
  bufferReuse,
  ...replies,
];

/** Prevents a sample configuration that declares too little from disabling scenarios. */
const sampleConfigMatches: ConnectorScenario = {
  name: "the sample configuration enables every scenario that applies to the fixture's targets",
  async run({ tested, subject, target }) {
    const actual = declared(tested, {
      ...(subject.input && { input: target.input }),
      ...(subject.output && { output: target.output }),
    });
    const disabled = connectorScenarios.filter((scenario) => applies(scenario, actual) && !applies(scenario, subject));
    deepEqual(
      disabled.map(({ name }) => name),
      [],
    );
  },
};

/**
 * Registers the connector conformance suite. The capabilities that the endpoint declares for `config` and the members
 * of the fixture determine which scenarios apply; the others are not registered.
 *
 * @throws TypeError if the endpoint does not exist, `config` is invalid or `fixture.environmentFaults` is missing.
 * @example
 * testConnector({ describe, it }, { plugin, endpoint: "queue", config: { input, output }, fixture });
 */
export function testConnector<T extends TestTarget>(runner: Runner, tested: ConnectorUnderTest<T>): void {
  const subject = declared(tested, tested.config);
  registerSuite(runner, {
    title: `connector ${tested.endpoint}`,
    subject,
    scenarios: selectScenarios(subject, tested.subset),
    timeoutMs: tested.fixture.timeoutMs ?? 60_000,
    lab: () => ConnectorLab.open(tested, subject),
  });
}

function selectScenarios(
  subject: ConnectorSubject,
  subset: ConnectorUnderTest["subset"],
): readonly ConnectorScenario[] {
  if (subset === "smoke") return [sampleConfigMatches, ...smokeScenarios];
  if (subset === "restart") {
    const { restart: _restart, kill: _kill, ...fixture } = subject.fixture;
    return connectorScenarios.filter((scenario) => !applies(scenario, { ...subject, fixture }));
  }
  return [sampleConfigMatches, ...connectorScenarios, ...environmentFaults(subject)];
}
