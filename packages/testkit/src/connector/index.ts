import { AssertionError, deepEqual } from "node:assert/strict";
import { applies, type Runner, registerSuite } from "../suite.ts";
import { declaredCapabilities } from "./capabilities.ts";
import { ConnectorLab, type ConnectorScenario } from "./lab.ts";
import { acks } from "./scenarios/acks.ts";
import { backpressure, stalledSink } from "./scenarios/backpressure.ts";
import { batches, receiveLimit } from "./scenarios/batches.ts";
import { bufferReuse } from "./scenarios/buffer-reuse.ts";
import { closing, closingBlocked } from "./scenarios/closing.ts";
import { commitOrder } from "./scenarios/commit-order.ts";
import { crashes } from "./scenarios/crashes.ts";
import { deferredAcks } from "./scenarios/deferred-acks.ts";
import { draining } from "./scenarios/draining.ts";
import { duplicates } from "./scenarios/duplicates.ts";
import { earlyCommit } from "./scenarios/early-commit.ts";
import { environmentFaults } from "./scenarios/environment-fault.ts";
import { handlers } from "./scenarios/handlers.ts";
import { hostileSender } from "./scenarios/hostile-sender.ts";
import { idleClients } from "./scenarios/idle-clients.ts";
import { ids } from "./scenarios/ids.ts";
import { configValidation, failFast } from "./scenarios/invalid-config.ts";
import { keyOrder } from "./scenarios/key-order.ts";
import { lastValue } from "./scenarios/last-value.ts";
import { handles, handlesAfterDisconnect } from "./scenarios/leaks.ts";
import { routeLimit } from "./scenarios/limits.ts";
import { backlogDrain, liveDrain } from "./scenarios/live-drain.ts";
import { liveTraffic } from "./scenarios/live-traffic.ts";
import { metadata } from "./scenarios/metadata.ts";
import { nacks } from "./scenarios/nacks.ts";
import { networkFailures } from "./scenarios/network-failures.ts";
import { manyMessages, payloads } from "./scenarios/payloads.ts";
import { probing } from "./scenarios/probes.ts";
import { publishing } from "./scenarios/publishing.ts";
import { reconnecting } from "./scenarios/reconnecting.ts";
import { rejectedTwice } from "./scenarios/rejected-twice.ts";
import { repeatedFailures } from "./scenarios/repeated-failures.ts";
import { replies } from "./scenarios/replies.ts";
import { roundTrip } from "./scenarios/round-trip.ts";
import { serverRestart } from "./scenarios/server-restart.ts";
import { sharing } from "./scenarios/sharing.ts";
import { signals } from "./scenarios/signals.ts";
import { silence } from "./scenarios/silence.ts";
import { slowStep } from "./scenarios/slow-step.ts";
import { status, statusReporting } from "./scenarios/status.ts";
import { unusualMetadata } from "./scenarios/unusual-metadata.ts";
import type { ConnectorSubject, ConnectorUnderTest, TestTarget } from "./types.ts";

export const connectorScenarios: readonly ConnectorScenario[] = [
  ...payloads,
  manyMessages,
  ...metadata,
  ...unusualMetadata,
  ...hostileSender,
  ...roundTrip,
  ...ids,
  ...batches,
  receiveLimit,
  ...acks,
  ...nacks,
  ...rejectedTwice,
  ...crashes,
  ...commitOrder,
  ...keyOrder,
  ...lastValue,
  ...slowStep,
  ...repeatedFailures,
  earlyCommit,
  ...draining,
  liveDrain,
  backlogDrain,
  deferredAcks,
  liveTraffic,
  routeLimit,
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
  ...statusReporting,
  ...configValidation,
  failFast,
  ...probing,
  ...handles,
  handlesAfterDisconnect,
  ...backpressure,
  stalledSink,
  ...networkFailures,
  ...silence,
  ...sharing,
  ...serverRestart,
  ...reconnecting,
];

const smokeScenarios: readonly ConnectorScenario[] = [
  ...payloads,
  ...metadata,
  ...roundTrip,
  ...ids,
  acks[0]!,
  nacks[0]!,
  ...rejectedTwice,
  draining[0]!,
  ...publishing,
  bufferReuse,
  ...replies,
];

/** Prevents a sample configuration that declares too little from disabling scenarios. */
const sampleConfigMatches: ConnectorScenario = {
  name: "the sample configuration enables every scenario that applies to the fixture's targets",
  async run({ tested, subject, target }) {
    const actual = declaredCapabilities(tested, {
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
  const subject = declaredCapabilities(tested, tested.config);
  const scenarios = selectScenarios(subject, tested.subset);
  const title = `connector ${tested.endpoint}`;
  const skipped = tested.subset === undefined ? networkScenariosSkipped(scenarios, subject) : 0;
  if (skipped > 0)
    console.warn(
      `${title}: ${skipped} network scenarios are skipped; to run them, give the fixture \`server\` and \`via\``,
    );
  registerSuite(runner, {
    title,
    subject,
    scenarios: scenarios.map(withPreservesHint),
    timeoutMs: tested.fixture.timeoutMs ?? 300_000,
    lab: () => ConnectorLab.open(tested, subject),
  });
}

function networkScenariosSkipped(scenarios: readonly ConnectorScenario[], subject: ConnectorSubject): number {
  const withServer = { ...subject, fixture: { ...subject.fixture, server: { host: "localhost", port: 1 } } };
  return scenarios.filter((scenario) => applies(scenario, withServer) && !applies(scenario, subject)).length;
}

const METADATA_SCENARIOS = new Set([...metadata.slice(1), ...unusualMetadata, ...roundTrip]);
const PRESERVES_HINT =
  "If the system itself cannot store this, declare it in the fixture's `preserves`: metadata, nonAsciiMetadata, metadataCase or metadataSpaces.";

/** A failure about metadata may be a limit of the system, which the author has to declare. */
function withPreservesHint(scenario: ConnectorScenario): ConnectorScenario {
  if (!METADATA_SCENARIOS.has(scenario)) return scenario;
  const run: ConnectorScenario["run"] = (lab) =>
    scenario.run(lab).catch((error: unknown) => {
      if (error instanceof AssertionError) error.message += `\n${PRESERVES_HINT}`;
      throw error;
    });
  return { ...scenario, run };
}

function selectScenarios(
  subject: ConnectorSubject,
  subset: ConnectorUnderTest["subset"],
): readonly ConnectorScenario[] {
  if (subset === "smoke") return [sampleConfigMatches, ...smokeScenarios];
  if (subset === "silence") return silence;
  if (subset === "restart") {
    const { restart: _restart, kill: _kill, ...fixture } = subject.fixture;
    return connectorScenarios.filter((scenario) => !applies(scenario, { ...subject, fixture }));
  }
  return [sampleConfigMatches, ...connectorScenarios, ...environmentFaults(subject)];
}
