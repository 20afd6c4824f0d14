import { equal, ok } from "node:assert/strict";
import type { Route } from "@mqb/core";
import type { Message } from "@mqb/core/plugin";
import { CollectingPublisher } from "../../fakes/collecting-publisher.ts";
import { eventually } from "../../wait.ts";
import { receiveDuring } from "../exchange.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { ReplayingSource } from "../replaying-source.ts";
import type { ConnectorSubject, EnvironmentFault } from "../types.ts";

const BEFORE = 5;
const TOTAL = 25;
const ROUTE_OPTIONS = { batch_size: 5, reconnect_interval_ms: 20 };

/**
 * Creates one scenario per fault of the fixture.
 * @throws TypeError if an output is tested with neither an output fault nor a reason.
 */
export function environmentFaults(subject: ConnectorSubject): ConnectorScenario[] {
  const faults = subject.fixture.environmentFaults ?? [];
  if ("none" in faults) return [];
  if (subject.output && faults.every((fault) => fault.side === "input")) {
    throw new TypeError(
      "a fixture that tests an output must set `environmentFaults`: list a way to break and repair the target " +
        '(revoke a permission, remove the table), or explain why there is none with `{ none: "reason" }`',
    );
  }
  return faults.flatMap((fault) => {
    const side = fault.side ?? "output";
    if (!subject[side]) return [];
    return {
      name: `environment fault at the ${side} (${fault.name}): the route is unhealthy, drops nothing and recovers`,
      run: (lab) => (side === "output" ? atOutput(lab, fault) : atInput(lab, fault)),
    };
  });
}

async function atOutput(lab: ConnectorLab, fault: EnvironmentFault): Promise<void> {
  await receiveDuring(lab, lab.messages(TOTAL - BEFORE, BEFORE), async () => {
    const source = new ReplayingSource(lab.messages(TOTAL));
    source.allow(BEFORE);
    const route = lab.routes.into(source, ROUTE_OPTIONS);
    await lab.withTimeout(route.start(), "the start of the route");
    await until(lab, route, () => source.acked === BEFORE, "delivery before the fault");
    const repair = await fault.inject(lab.target);
    try {
      source.allow(TOTAL);
      await expectOutage(lab, route, () => equal(source.acked, BEFORE, "messages were acknowledged during the fault"));
    } finally {
      await repair();
    }
    await until(lab, route, () => source.acked === TOTAL && route.status().healthy, "recovery after the repair");
    await route.stop();
  });
}

async function atInput(lab: ConnectorLab, fault: EnvironmentFault): Promise<void> {
  const sink = new CollectingPublisher();
  const delivered = (sent: readonly Message[]): boolean => lab.missing(sent, sink.messages).length === 0;
  const { ephemeral } = lab.tested.fixture;
  const before = lab.messages(BEFORE);
  const after = lab.messages(TOTAL - BEFORE, BEFORE);
  const route = lab.routes.from(sink, ROUTE_OPTIONS);
  if (!ephemeral) await lab.seed(before);
  await lab.withTimeout(route.start(), "the start of the route");
  if (ephemeral) await lab.seed(before);
  await until(lab, route, () => delivered(before), "delivery before the fault");
  const repair = await fault.inject(lab.target);
  try {
    await expectOutage(lab, route);
  } finally {
    await repair();
  }
  if (ephemeral) await until(lab, route, () => route.status().state === "running", "a reconnect after the repair");
  await lab.seed(after);
  await until(lab, route, () => delivered(after) && route.status().healthy, "recovery after the repair");
}

/** Waits for two reopenings: the second proves that the route survived opening the broken target. */
async function expectOutage(lab: ConnectorLab, route: Route, invariant?: () => void): Promise<void> {
  const openCount = lab.routes.openCount + 2;
  const reported = (): boolean => {
    invariant?.();
    const { healthy, error } = route.status();
    return lab.routes.openCount >= openCount && !healthy && error !== undefined;
  };
  await until(lab, route, reported, "an unhealthy route that reconnects (the error must be of kind `connection`)");
}

/** Waits for a condition, and fails as soon as the route drops a message or ends. */
async function until(lab: ConnectorLab, route: Route, condition: () => boolean, what: string): Promise<void> {
  const check = (): boolean => {
    const { state, accounting, error } = route.status();
    equal(accounting.dropped, 0, `the route dropped messages: ${error}`);
    ok(state !== "failed" && state !== "completed", `the route ${state} instead of retrying: ${error}`);
    return condition();
  };
  await eventually(check, what, lab.waitTimeoutMs);
}
