import { equal, ok } from "node:assert/strict";
import { type EndpointStatus, MqbError, type Publisher, type SourceBacklog } from "@mqb/core/plugin";
import { eventually } from "../../wait.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { startProxy, via } from "../proxy.ts";
import {
  acknowledges,
  input,
  output,
  reportsBacklog,
  requires,
  server,
  sinkAcknowledges,
  stored,
} from "../requirements.ts";
import { secretsOf } from "../secrets.ts";

export const status: readonly ConnectorScenario[] = [
  {
    name: "the status of an open source is healthy, names its target and contains no secret",
    skipReason: requires(input),
    async run(lab) {
      if (!lab.tested.fixture.ephemeral) await lab.seed(lab.messages(1));
      const consumer = await lab.consumer();
      await assertHealthyStatus(lab, () => consumer.status?.(), lab.target.input);
    },
  },
  {
    name: "the status of an open sink is healthy, names its target and contains no secret",
    skipReason: requires(output),
    async run(lab) {
      const publisher = await lab.publisher();
      await assertHealthyStatus(lab, () => publisher.status?.(), lab.target.output);
    },
  },
];

async function assertHealthyStatus(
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

const BACKLOG = 20;

export const statusReporting: readonly ConnectorScenario[] = [
  {
    name: "the status of a source reports the backlog, and zero after the last commit",
    skipReason: requires(acknowledges, reportsBacklog, stored, (subject) =>
      subject.definition.openBacklog ? "the endpoint has a backlog probe" : undefined,
    ),
    async run(lab) {
      await lab.seed(lab.messages(BACKLOG));
      const reader = lab.reader();
      const consumer = await reader.open();
      const pending = (count: number) => () => consumer.status?.().pending === count;
      await eventually(pending(BACKLOG), `a backlog of ${BACKLOG} in the status`, lab.waitTimeoutMs);
      await reader.commit(await reader.take(BACKLOG));
      await eventually(pending(0), "an empty backlog in the status", lab.waitTimeoutMs);
    },
  },
  {
    name: "a route reports its backlog before its sink has opened and while it is down, and none once it has caught up",
    skipReason: requires(acknowledges, reportsBacklog, stored, (subject) =>
      subject.definition.openBacklog ? undefined : "the endpoint has no backlog probe",
    ),
    run: backlogDuringOutage,
  },
  {
    name: "the status of a sink reports a lost connection",
    skipReason: requires(sinkAcknowledges, server),
    async run(lab) {
      await using proxy = await startProxy(lab);
      const publisher = await lab.publisher({ config: via(lab, proxy).output });
      await lab.send(publisher, lab.messages(1));
      await proxy.refuse();
      proxy.disconnect();
      // A sink without a persistent connection detects the failure on its next request.
      await lab.withTimeout(Promise.allSettled([lab.send(publisher, lab.messages(1, 1))]), "the end of a send");
      await eventually(() => publisher.status?.().healthy !== true, "an unhealthy status", lab.waitTimeoutMs);
    },
  },
];

async function backlogDuringOutage(lab: ConnectorLab): Promise<void> {
  const unit = lab.tested.fixture.reportsBacklog;
  const sizeOf = (backlog: SourceBacklog | undefined) => (unit === true ? backlog?.messages : backlog?.bytes);
  const isWaiting = (backlog: SourceBacklog | undefined, count: number): boolean =>
    unit === true ? sizeOf(backlog) === count : (sizeOf(backlog) ?? 0) > 0;
  const waitFor = (condition: () => unknown, what: string) => eventually(condition, what, lab.waitTimeoutMs);
  const down = new MqbError("MQB_TEST_SINK_DOWN", "connection", "the sink is down");
  let sink: "down" | "failing" | "up" = "down";
  const delivered = new Set<number>();
  const publisher: Publisher = {
    async send(batch) {
      if (sink !== "up") {
        sink = "down";
        throw down;
      }
      for (const message of batch) delivered.add(lab.numberOf(message));
      return undefined;
    },
    close: async () => {},
  };
  const openSink = (): Publisher => {
    if (sink === "down") throw down;
    return publisher;
  };
  await lab.seed(lab.messages(BACKLOG));
  const route = lab.routes.fromReopening(openSink, {
    reconnect_interval_ms: 20,
    startup_timeout_ms: 2 * lab.waitTimeoutMs,
  });
  route.start().catch(() => {});
  await waitFor(async () => {
    await route.measureLag();
    const { lag } = route.status();
    return isWaiting(lag, BACKLOG) && lag!.oldestAgeMs! > 0;
  }, "a backlog and its age before the source has opened");
  equal(lab.routes.openCount, 0, "the source was opened to measure its backlog");

  const probe = (await lab.routes.openProbe!())!;
  const measure = () => probe.measure(new AbortController().signal);
  try {
    sink = "failing";
    await waitFor(() => sink === "down" && route.state === "reconnecting", "the failure of the sink");
    const before = sizeOf(await measure()) ?? 0;
    await lab.seed(lab.messages(BACKLOG, BACKLOG));
    await waitFor(async () => {
      const backlog = await measure();
      return isWaiting(backlog, 2 * BACKLOG) && sizeOf(backlog)! > before;
    }, "a growing backlog while the sink is down");
    ok(route.status().lag!.oldestAgeMs! > 0, "the undelivered messages have no age");

    sink = "up";
    await waitFor(() => delivered.size >= 2 * BACKLOG && route.status().lag?.oldestAgeMs === 0, "an age of zero");
    if (unit !== "log") await waitFor(async () => sizeOf(await measure()) === 0, "an empty backlog");
  } finally {
    await probe.close();
  }
}
