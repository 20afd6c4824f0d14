import { deepEqual, ok } from "node:assert/strict";
import type { Route } from "@mqb/core";
import type { Side } from "@mqb/core/plugin";
import { CollectingPublisher } from "../../fakes/collecting-publisher.ts";
import type { FaultProxy } from "../../fault-proxy.ts";
import { SILENCE_TIMEOUT_MS, SkippingClock, silenceExemption } from "../../silence.ts";
import { eventually } from "../../wait.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { startProxy, via } from "../proxy.ts";
import { ReplayingSource } from "../replaying-source.ts";
import { input, output, requires, server } from "../requirements.ts";
import type { ConnectorSubject } from "../types.ts";

/** The number of messages before the silence, and during each silence. */
const ROUND = 5;
const RESEND_MS = 100;
const MAX_UNCONFIRMED = 1000;

const notExempt = ({ fixture }: ConnectorSubject) => silenceExemption(fixture.silence);

/** Sends messages through the route under test. */
interface Traffic {
  /** Offers another round of messages. */
  offer(): Promise<void>;
  /** Whether all messages have passed. False while the connection is silent. */
  hasPassed(): boolean;
}

/** A hung proxy or connection pooler keeps its connections open, so TCP reports nothing. */
export const silence: readonly ConnectorScenario[] = [
  {
    name: "a route whose source's connection goes silent becomes unhealthy, reconnects and delivers every message",
    skipReason: requires(input, server, notExempt),
    async run(lab) {
      await using proxy = await startProxy(lab);
      const clock = new SkippingClock();
      const sink = new CollectingPublisher();
      const route = lab.routes.from(sink, { ...routeOptions(lab, proxy, "input"), clock });
      await using traffic = sourceTraffic(lab, sink);
      await assertRecovers(lab, { proxy, clock, route, traffic });
    },
  },
  {
    name: "a route whose sink's connection goes silent becomes unhealthy, reconnects and delivers every message",
    skipReason: requires(output, server, notExempt),
    async run(lab) {
      await using proxy = await startProxy(lab);
      const { fixture, output: capabilities } = lab.subject;
      const clock = new SkippingClock();
      const source = new ReplayingSource(lab.messages(capabilities!.confirms ? 3 * ROUND : MAX_UNCONFIRMED));
      source.allow(0);
      const options = routeOptions(lab, proxy, "output");
      const route = lab.routes.into(source, { ...options, clock });
      let offered = 0;
      let acceptedBefore = 0;
      const traffic: Traffic = {
        async offer() {
          acceptedBefore = offered === 0 ? -1 : proxy.accepted;
          source.allow((offered += ROUND));
          if (offered > ROUND || !fixture.sharesConnection?.includes("output")) return;
          // Another holder keeps a shared client open, which the route must not use again.
          await lab.publisher({ config: options.config, newSession: true });
        },
        // A sink that does not confirm accepts messages on a silent connection too.
        hasPassed: () => source.acked >= offered && (capabilities!.confirms || proxy.accepted > acceptedBefore),
      };
      // Steady traffic must not hide the silence from such a sink.
      const trickle = capabilities!.confirms
        ? undefined
        : setInterval(() => source.allow(Math.max(offered, source.acked + 1)), RESEND_MS);
      await assertRecovers(lab, { proxy, clock, route, traffic }).finally(() => clearInterval(trickle));
      if (!capabilities!.confirms || (fixture.ephemeral && !lab.target.read)) return;
      deepEqual(
        [...new Set(await lab.stored(offered))],
        Array.from({ length: offered }, (_, n) => n),
      );
    },
  },
];

function routeOptions(lab: ConnectorLab, proxy: FaultProxy, side: Side) {
  const { silence: settings } = lab.tested.fixture;
  const proxied = via(lab, proxy)[side] as Record<string, unknown>;
  const config = settings && "shorten" in settings ? settings.shorten(proxied, side) : proxied;
  return { config, reconnect_interval_ms: 20 };
}

/** An ephemeral system loses what is sent during the silence, so there a round is repeated until it arrives. */
function sourceTraffic(lab: ConnectorLab, sink: CollectingPublisher): Traffic & AsyncDisposable {
  let offered = 0;
  let isOver = false;
  let resending: Promise<void> | undefined;
  const hasPassed = (): boolean => lab.missing(lab.messages(offered), sink.messages).length === 0;
  const resend = async (from: number): Promise<void> => {
    while (!isOver && !hasPassed()) {
      await lab.seed(lab.messages(ROUND, from)).catch(() => {});
      await new Promise((resolve) => setTimeout(resolve, RESEND_MS));
    }
  };
  return {
    hasPassed,
    async offer() {
      await resending;
      offered += ROUND;
      if (lab.tested.fixture.ephemeral) resending = resend(offered - ROUND);
      else await lab.seed(lab.messages(ROUND, offered - ROUND));
    },
    async [Symbol.asyncDispose]() {
      isOver = true;
      await resending;
    },
  };
}

interface Setup {
  readonly proxy: FaultProxy;
  readonly clock: SkippingClock;
  readonly route: Route;
  readonly traffic: Traffic;
}

async function assertRecovers(lab: ConnectorLab, { proxy, clock, route, traffic }: Setup): Promise<void> {
  const timeoutMs = lab.tested.fixture.waitTimeoutMs ?? SILENCE_TIMEOUT_MS;
  await lab.withTimeout(route.start(), "the start of the route");
  await traffic.offer();
  await eventually(traffic.hasPassed, "the first messages", lab.waitTimeoutMs);
  ok(proxy.accepted > 0, "the endpoint does not connect through the proxy");

  const { reconnects } = route.status();
  const hasFailed = (): boolean => route.state === "reconnecting" || route.status().reconnects > reconnects;
  proxy.abandon();
  await traffic.offer();
  await clock.skipUntil(() => hasFailed() || traffic.hasPassed(), "the detection of the silence", timeoutMs);
  await eventually(traffic.hasPassed, "every message after the silence", timeoutMs);

  if (!hasFailed()) {
    // The client replaced its connection by itself. The route must still report a server that stays silent.
    await eventually(() => route.status().healthy, "a healthy route", timeoutMs);
    proxy.abandon({ includingNew: true });
    await traffic.offer();
    await clock.skipUntil(() => hasFailed() || !route.status().healthy, "an unhealthy route", timeoutMs);
    await proxy.accept();
    proxy.disconnect();
    await eventually(traffic.hasPassed, "every message after the server responds again", timeoutMs);
  }
  await eventually(() => route.status().healthy, "a healthy route", timeoutMs);
  await lab.withTimeout(route.stop(), "the stop of the route");
}
