import { deepEqual, equal, ok } from "node:assert/strict";
import type { Route } from "@mqb/core";
import { batchOf, type Consumer, codeOf, describeError, endOfInput, type Message, MqbError } from "@mqb/core/plugin";
import { CollectingPublisher } from "../../fakes/collecting-publisher.ts";
import { eventually } from "../../wait.ts";
import { receiveDuring } from "../exchange.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import {
  callerWaits,
  cannotRedeliver,
  keepsMessages,
  redeliversInProcess,
  rejectedMessage,
  requires,
  sinkAcknowledges,
} from "../requirements.ts";

const COUNT = 20;
/** In the middle of the second batch. */
const INVALID = 11;
const OPTIONS = { on_error: "fail", batch_size: 8 } as const;
const REJECTED = new MqbError("MQB_TEST_REJECTED", "permanent", "the sink rejects this message");

export const rejectedTwice: readonly ConnectorScenario[] = [
  {
    name: "rejected twice: under on_error: fail the message stays at the source until a run delivers it",
    skipReason: keepsMessages,
    async run(lab) {
      const sent = lab.messages(COUNT);
      await lab.seed(sent);
      const sink = new RejectingSink(lab);
      const restart = (): Route => lab.routes.from(sink, { ...OPTIONS, newSession: true });
      for (const run of ["first", "second"]) await expectFailure(lab, restart(), run, () => sink.record);
      sink.failWhen(undefined);
      const route = restart();
      await lab.withTimeout(route.start(), "the start of the third run");
      await eventually(() => lab.missing(sent, sink.messages).length === 0, "every message", lab.waitTimeoutMs);
      equal((await route.stop()).accounting.dropped, 0);
      if (lab.subject.input!.advances && !lab.tested.fixture.redeliversWholeBatches)
        deepEqual(repeated(lab, sink.messages, sink.before), [], "messages before the rejected one were redelivered");
    },
  },
  {
    name: "rejected twice: under on_error: fail a source that keeps nothing for the next run stops at the message",
    skipReason: redeliversInProcess,
    async run(lab) {
      const sink = new RejectingSink(lab);
      const route = lab.routes.from(sink, OPTIONS);
      await startWithMessages(lab, route);
      await expectFailure(lab, route, "only", () => sink.record);
    },
  },
  {
    name: "rejected twice: under on_error: fail a source that cannot redeliver drops and counts the message",
    skipReason: cannotRedeliver,
    async run(lab) {
      const sink = new RejectingSink(lab);
      const route = lab.routes.from(sink, OPTIONS);
      await startWithMessages(lab, route);
      const isSettled = (): boolean => sink.messages.length >= COUNT - 1 && route.status().accounting.dropped > 0;
      await eventually(isSettled, "the other messages", lab.waitTimeoutMs);
      deepEqual(lab.missing(lab.messages(COUNT), sink.messages), [INVALID]);
      equal(route.status().accounting.dropped, 1);
    },
  },
  {
    name: "rejected twice: under on_error: fail a listener returns the error to that caller and continues",
    skipReason: callerWaits,
    async run(lab) {
      const sink = new RejectingSink(lab);
      const route = lab.routes.from(sink, OPTIONS);
      await lab.withTimeout(route.start(), "the start of the route");
      const isAccepted = async (n: number): Promise<boolean> => {
        const [result] = await Promise.allSettled([lab.seed([lab.message(n)])]);
        return result.status === "fulfilled";
      };
      const accepted = [];
      for (const n of [0, INVALID, 1, INVALID]) accepted.push(await isAccepted(n));
      await eventually(() => sink.rejectedCount >= 2, "the second rejection", lab.waitTimeoutMs);
      sink.failWhen(undefined);
      accepted.push(await isAccepted(INVALID));
      await eventually(() => sink.messages.length >= 3, "the repaired message", lab.waitTimeoutMs);
      // A sender without confirmations does not wait for the result.
      if (lab.subject.output?.confirms) deepEqual(accepted, [true, false, true, false, true]);
      deepEqual(numbersOf(lab, sink.messages), [0, 1, INVALID]);
      const { state, reconnects } = route.status();
      deepEqual({ state, reconnects }, { state: "running", reconnects: 0 });
    },
  },
  {
    name: "rejected twice: under on_error: fail the sink fails two runs, and the third writes the repaired message",
    skipReason: requires(rejectedMessage, sinkAcknowledges),
    async run(lab) {
      const { fixture } = lab.tested;
      const sent = lab.messages(COUNT);
      const write = async (): Promise<void> => {
        const invalid = fixture.rejectedMessage!();
        const log = sent.with(INVALID, invalid);
        const source = logSource(log);
        const restart = (): Route => lab.routes.into(source(), { ...OPTIONS, exit_on_empty: true });
        for (const run of ["first", "second"]) await expectFailure(lab, restart(), run, () => invalid.id);
        log[INVALID] = sent[INVALID]!;
        const route = restart();
        await lab.withTimeout(route.start(), "the start of the third run");
        const { outcome, error } = await lab.withTimeout(route.done, "the end of the third run");
        equal(outcome, "completed", describeError(error));
      };
      const written = await receiveDuring(lab, sent, write);
      const once = numbersOf(lab, fixture.writesPastRejection ? sent.slice(0, INVALID) : sent);
      deepEqual(repeated(lab, written, once), [], "messages were written twice; see OpenContext.stopsAtFailure");
    },
  },
];

/** Rejects one message and accepts all others, including those after it. */
class RejectingSink extends CollectingPublisher {
  /** How an error must name the rejected message. */
  record = "";
  rejectedCount = 0;
  /** The numbers of the messages that arrived before the first rejection. */
  readonly before: number[] = [];

  constructor(lab: ConnectorLab) {
    super();
    this.failWhen((message, index, batch) => {
      const n = lab.numberOf(message);
      if (n !== INVALID) {
        if (this.rejectedCount === 0) this.before.push(n);
        return undefined;
      }
      this.rejectedCount += 1;
      this.record = batch.locate?.(index) ?? message.id;
      return REJECTED;
    });
  }
}

/** Returns a function that opens a source with one stored position, which advances over the acked start of a batch. */
function logSource(log: readonly Message[]): () => Consumer {
  let stored = 0;
  return () => {
    let next = stored;
    return {
      async receive(max) {
        if (next === log.length) throw endOfInput();
        const start = next;
        const messages = log.slice(start, start + max);
        next += messages.length;
        return {
          batch: batchOf(messages),
          async commit(dispositions) {
            const nacked = dispositions?.findIndex(({ type }) => type === "nack") ?? -1;
            if (stored === start) stored += nacked < 0 ? messages.length : nacked;
          },
        };
      },
      close: async () => {},
    };
  };
}

async function startWithMessages(lab: ConnectorLab, route: Route): Promise<void> {
  const { ephemeral } = lab.tested.fixture;
  if (!ephemeral) await lab.seed(lab.messages(COUNT));
  await lab.withTimeout(route.start(), "the start of the route");
  // The sender may learn of the rejection, or lose its connection when the route fails.
  if (ephemeral) lab.seed(lab.messages(COUNT)).catch(() => {});
}

async function expectFailure(lab: ConnectorLab, route: Route, run: string, record: () => string): Promise<void> {
  if (route.state === "idle") await lab.withTimeout(route.start(), `the start of the ${run} run`);
  const { outcome, error, accounting } = await lab.withTimeout(route.done, `the failure of the ${run} run`);
  const reason = `the ${run} run ended as ${outcome}: ${describeError(error)}`;
  equal(codeOf(error), "MQB_CORE_MESSAGE_FAILED", reason);
  ok(reason.includes(record()), `the error must name ${record()}, but ${reason}`);
  if (run !== "only") equal(accounting.dropped + accounting.rejected, 0, `the ${run} run dropped messages`);
}

function numbersOf(lab: ConnectorLab, messages: readonly Message[]): number[] {
  return messages.map((message) => lab.numberOf(message));
}

/** Those of `numbers` that occur more than once in `messages`. */
function repeated(lab: ConnectorLab, messages: readonly Message[], numbers: readonly number[]): number[] {
  const all = numbersOf(lab, messages);
  return numbers.filter((n) => all.indexOf(n) !== all.lastIndexOf(n));
}
