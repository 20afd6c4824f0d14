import { deepEqual } from "node:assert/strict";
import type { Route } from "@mqb/core";
import { CollectingPublisher } from "../../fakes/collecting-publisher.ts";
import type { FaultProxy } from "../../fault-proxy.ts";
import { eventually, turns } from "../../wait.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { startProxy, via } from "../proxy.ts";
import { ReplayingSource } from "../replaying-source.ts";
import { acknowledges, requires, server, sinkAcknowledges, stored } from "../requirements.ts";

const COUNT = 300;
const BEFORE = 100;
const STALL_MS = 250;
const PROPAGATION_TICKS = 50;
const FAST_RECONNECT = { reconnect_interval_ms: 20 };

/** Controls the route during a network fault. */
interface RouteControl {
  /** Resumes the route so that it uses its connection. */
  readonly resume: () => Promise<unknown>;
  /** Resumes the route and resolves when it starts to reconnect. */
  readonly resumeUntilReconnect: () => Promise<unknown>;
}

interface NetworkFault {
  /** Completes the phrase "whose connection ...". */
  readonly name: string;
  /** Injects the fault and then repairs it. */
  readonly inject: (proxy: FaultProxy, route: RouteControl) => Promise<void>;
}

const NETWORK_FAULTS: readonly NetworkFault[] = [
  {
    name: "is closed by the server",
    inject: async (proxy) => proxy.halfClose(),
  },
  {
    name: "is dropped and temporarily refused",
    async inject(proxy, { resumeUntilReconnect }) {
      await proxy.refuse();
      proxy.disconnect();
      await resumeUntilReconnect();
      await proxy.accept();
    },
  },
  {
    name: "is dropped and temporarily reset on reconnect",
    async inject(proxy, { resumeUntilReconnect }) {
      await proxy.refuse("reset");
      proxy.disconnect();
      await resumeUntilReconnect();
      await proxy.accept();
    },
  },
  {
    name: "stalls temporarily",
    async inject(proxy, { resume }) {
      proxy.stall();
      await resume();
      await new Promise((resolve) => setTimeout(resolve, STALL_MS));
      proxy.resume();
    },
  },
  {
    name: "stalls and is then dropped",
    async inject(proxy) {
      proxy.stall();
      await new Promise((resolve) => setTimeout(resolve, STALL_MS));
      proxy.disconnect();
      proxy.resume();
    },
  },
];

/** A route must recover from network faults without losing messages. */
export const reconnecting: readonly ConnectorScenario[] = [
  ...NETWORK_FAULTS.map(
    ({ name, inject }): ConnectorScenario => ({
      name: `a route whose source's connection ${name} delivers every message`,
      skipReason: requires(acknowledges, server, stored),
      run: (lab) => assertSourceRecovers(lab, inject),
    }),
  ),
  ...NETWORK_FAULTS.map(
    ({ name, inject }): ConnectorScenario => ({
      name: `a route whose sink's connection ${name} delivers every message`,
      skipReason: requires(sinkAcknowledges, server, stored),
      run: (lab) => assertSinkRecovers(lab, inject),
    }),
  ),
];

async function assertSourceRecovers(lab: ConnectorLab, inject: NetworkFault["inject"]): Promise<void> {
  await using proxy = await startProxy(lab);
  await lab.seed(lab.messages(COUNT));
  const sink = new CollectingPublisher();
  const options = { ...FAST_RECONNECT, config: via(lab, proxy).input, concurrency: 4, batch_size: 10 };
  const route = lab.routes.from(sink, options);
  await lab.withTimeout(route.start(), "the start of the route");
  await lab.withTimeout(sink.collected(BEFORE), `${BEFORE} messages`);
  // Stall the sink so that messages are in flight during the fault.
  sink.stall();
  await eventually(() => sink.inFlight > 0, "a batch at the sink", lab.waitTimeoutMs);
  const resume = async (): Promise<void> => {
    await turns(PROPAGATION_TICKS);
    sink.release();
    await turns(PROPAGATION_TICKS);
  };
  await inject(proxy, { resume, resumeUntilReconnect: () => resume().then(() => waitForReconnect(route, lab)) });
  await resume();
  const seen = () => new Set(sink.messages.map((message) => lab.numberOf(message)));
  await eventually(() => seen().size === COUNT, "every message at the sink", lab.waitTimeoutMs);
  await lab.withTimeout(route.stop(), "the stop of the route");
}

async function assertSinkRecovers(lab: ConnectorLab, inject: NetworkFault["inject"]): Promise<void> {
  await using proxy = await startProxy(lab);
  const source = new ReplayingSource(lab.messages(COUNT));
  source.allow(BEFORE);
  const route = lab.routes.into(source, { ...FAST_RECONNECT, config: via(lab, proxy).output, batch_size: 10 });
  await lab.withTimeout(route.start(), "the start of the route");
  await eventually(() => source.acked >= BEFORE, `${BEFORE} acked messages`, lab.waitTimeoutMs);
  const injected = inject(proxy, {
    resume: () => turns(PROPAGATION_TICKS),
    resumeUntilReconnect: () => waitForReconnect(route, lab),
  });
  source.allow(COUNT);
  await injected;
  await eventually(() => source.acked >= COUNT, "every message to be acked", lab.waitTimeoutMs);
  await lab.withTimeout(route.stop(), "the stop of the route");
  deepEqual(
    [...new Set(await lab.stored(COUNT))],
    Array.from({ length: COUNT }, (_, n) => n),
  );
}

function waitForReconnect(route: Route, lab: ConnectorLab): Promise<unknown> {
  return eventually(() => route.state === "reconnecting", "the route to reconnect", lab.waitTimeoutMs);
}
