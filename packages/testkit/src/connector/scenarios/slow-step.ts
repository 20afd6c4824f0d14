import { deepEqual, equal, ok } from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { Message } from "@mqb/core/plugin";
import { eventually } from "../../wait.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { competingReaders, keepsMessages, redeliversBacklog, requires } from "../requirements.ts";
import { range, ScriptedSink, seedVersions } from "../scripted-sink.ts";

/** Five seconds of work, which fit into one batch. */
const COUNT = 100;
const STEP_MS = 50;
/** A second of work, in which a group can rebalance. */
const SHARED_CALLS = 20;

export const slowStep: readonly ConnectorScenario[] = [
  {
    name: "slow step: a stop starts no new work and keeps the finished work",
    skipReason: redeliversBacklog,
    async run(lab) {
      await seedVersions(lab, 0, COUNT);
      const sink = new ScriptedSink(lab);
      const step = new SlowHandler(lab);
      const route = await sink.start({ handler: step.handler });
      await lab.withTimeout(sink.collected(1), "the first result");
      ok(step.calls.length < COUNT, "nothing was published until the whole backlog was handled");
      await step.waitForMoreCalls(3);

      const started = step.calls.length;
      await lab.withTimeout(route.stop({ graceMs: lab.waitTimeoutMs }), "the stop of the route");
      deepEqual(sink.written, step.calls, "finished work was not published");

      // A route finishes the messages that would be lost with its process.
      if (keepsMessages(lab.subject) !== undefined) return;
      equal(step.calls.length, started, "handler calls started after the stop");

      await sink.start({});
      await sink.waitFor(range(COUNT));
      if (lab.subject.input?.advances && !lab.tested.fixture.redeliversWholeBatches) sink.assertNoRepeats();
    },
  },
  {
    name: "slow step: each message is handled once when a second reader joins and the first one leaves",
    skipReason: requires(keepsMessages, competingReaders),
    async run(lab) {
      await seedVersions(lab, 0, COUNT);
      const sink = new ScriptedSink(lab);
      const step = new SlowHandler(lab);
      const first = await sink.start({ handler: step.handler });
      await step.waitForMoreCalls(3);

      const second = await sink.start({ handler: step.handler });
      await step.waitForMoreCalls(SHARED_CALLS);
      await lab.withTimeout(first.stop({ graceMs: lab.waitTimeoutMs }), "the stop of the first reader");

      step.isSlow = false;
      await sink.waitFor(range(COUNT));
      await lab.withTimeout(second.stop(), "the stop of the second reader");
      sink.assertNoRepeats();
      equal(step.calls.length, COUNT, "messages were handled more than once");
    },
  },
];

class SlowHandler {
  /** The message number of each started call. */
  readonly calls: number[] = [];
  isSlow = true;
  private readonly lab: ConnectorLab;

  constructor(lab: ConnectorLab) {
    this.lab = lab;
  }

  readonly handler = async (message: Message): Promise<Message> => {
    this.calls.push(this.lab.numberOf(message));
    if (this.isSlow) await sleep(STEP_MS);
    return message;
  };

  async waitForMoreCalls(count: number): Promise<void> {
    const total = Math.min(this.calls.length + count, COUNT);
    await eventually(() => this.calls.length >= total, `${total} handler calls`, this.lab.waitTimeoutMs);
  }
}
