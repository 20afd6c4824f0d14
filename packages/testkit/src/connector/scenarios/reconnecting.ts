import { deepEqual } from "node:assert/strict";
import type { Route } from "@mqb/core";
import { CollectingPublisher } from "../../fakes/collecting-publisher.ts";
import type { FaultProxy } from "../../proxy/fault-proxy.ts";
import { eventually, turns } from "../../wait/eventually.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { proxyOf, via } from "../proxied.ts";
import { ReplayingSource } from "../replaying-source.ts";
import { acknowledges, server, sinkAcknowledges, stored, unless } from "../skip-reasons.ts";

const COUNT = 300;
const BEFORE = 100;
const STALL_MS = 250;
const TURNS_TO_NOTICE = 50;
const SOON = { reconnect_interval_ms: 20 };

/** Controls the route during a network fault. */
interface Disturbed {
  /** Resumes the route so that it uses its connection. */
  readonly resume: () => Promise<unknown>;
  /** Resumes the route and resolves when it starts to reconnect. */
  readonly resumeUntilReconnect: () => Promise<unknown>;
}

interface Disturbance {
  /** Completes the phrase "whose connection ...". */
  readonly name: string;
  /** Injects the fault and then repairs it. */
  readonly disturb: (proxy: FaultProxy, route: Disturbed) => Promise<void>;
}

const DISTURBANCES: readonly Disturbance[] = [
  {
    name: "is closed by the server",
    disturb: async (proxy) => proxy.halfClose(),
  },
  {
    name: "is dropped and temporarily refused",
    async disturb(proxy, { resumeUntilReconnect }) {
      await proxy.refuse();
      proxy.disconnect();
      await resumeUntilReconnect();
      await proxy.accept();
    },
  },
  {
    name: "is dropped and temporarily reset on reconnect",
    async disturb(proxy, { resumeUntilReconnect }) {
      await proxy.refuse("reset");
      proxy.disconnect();
      await resumeUntilReconnect();
      await proxy.accept();
    },
  },
  {
    name: "stalls temporarily",
    async disturb(proxy, { resume }) {
      proxy.stall();
      await resume();
      await new Promise((resolve) => setTimeout(resolve, STALL_MS));
      proxy.resume();
    },
  },
  {
    name: "stalls and is then dropped",
    async disturb(proxy) {
      proxy.stall();
      await new Promise((resolve) => setTimeout(resolve, STALL_MS));
      proxy.disconnect();
      proxy.resume();
    },
  },
];

/** A route must recover from network faults without losing messages. */
export const reconnecting: readonly ConnectorScenario[] = [
  ...DISTURBANCES.map(
    ({ name, disturb }): ConnectorScenario => ({
      name: `a route whose source's connection ${name} delivers every message`,
      skipReason: unless(acknowledges, server, stored),
      run: (lab) => sourceGetsOver(lab, disturb),
    }),
  ),
  ...DISTURBANCES.map(
    ({ name, disturb }): ConnectorScenario => ({
      name: `a route whose sink's connection ${name} delivers every message`,
      skipReason: unless(sinkAcknowledges, server, stored),
      run: (lab) => sinkGetsOver(lab, disturb),
    }),
  ),
];

async function sourceGetsOver(lab: ConnectorLab, disturb: Disturbance["disturb"]): Promise<void> {
  await using proxy = await proxyOf(lab);
  await lab.seed(lab.messages(COUNT));
  const sink = new CollectingPublisher();
  const options = { ...SOON, config: via(lab, proxy).input, concurrency: 4, batch_size: 10 };
  const route = lab.routes.from(sink, options);
  await lab.withTimeout(route.start(), "the start of the route");
  await lab.withTimeout(sink.collected(BEFORE), `${BEFORE} messages`);
  // Stall the sink so that messages are in flight during the fault.
  sink.stall();
  await eventually(() => sink.inFlight > 0, "a batch at the sink", lab.waitTimeoutMs);
  const resume = async (): Promise<void> => {
    await turns(TURNS_TO_NOTICE);
    sink.release();
    await turns(TURNS_TO_NOTICE);
  };
  await disturb(proxy, { resume, resumeUntilReconnect: () => resume().then(() => triesAgain(route, lab)) });
  await resume();
  const seen = () => new Set(sink.messages.map((message) => lab.number(message)));
  await eventually(() => seen().size === COUNT, "every message at the sink", lab.waitTimeoutMs);
  await lab.withTimeout(route.stop(), "the stop of the route");
}

async function sinkGetsOver(lab: ConnectorLab, disturb: Disturbance["disturb"]): Promise<void> {
  await using proxy = await proxyOf(lab);
  const source = new ReplayingSource(lab.messages(COUNT));
  source.allow(BEFORE);
  const route = lab.routes.into(source, { ...SOON, config: via(lab, proxy).output, batch_size: 10 });
  await lab.withTimeout(route.start(), "the start of the route");
  await eventually(() => source.acked >= BEFORE, `${BEFORE} acked messages`, lab.waitTimeoutMs);
  const disturbed = disturb(proxy, {
    resume: () => turns(TURNS_TO_NOTICE),
    resumeUntilReconnect: () => triesAgain(route, lab),
  });
  source.allow(COUNT);
  await disturbed;
  await eventually(() => source.acked >= COUNT, "every message to be acked", lab.waitTimeoutMs);
  await lab.withTimeout(route.stop(), "the stop of the route");
  deepEqual(
    [...new Set(await lab.stored(COUNT))],
    Array.from({ length: COUNT }, (_, n) => n),
  );
}

function triesAgain(route: Route, lab: ConnectorLab): Promise<unknown> {
  return eventually(() => route.state === "reconnecting", "the route to notice", lab.waitTimeoutMs);
}
