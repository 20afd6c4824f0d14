import { ok } from "node:assert/strict";
import type { Message, MessageBatch, Publisher } from "@mqb/core/plugin";
import { orAborted } from "@mqb/core/plugin";
import type { ConnectorScenario } from "../lab.ts";
import { acknowledges, requires, stored } from "../requirements.ts";

const COUNT = 64;
const STUCK = 5;
const OTHERS = 3;

export const earlyCommit: ConnectorScenario = {
  name: "a concurrent route does not commit an unaccepted message along with later ones",
  skipReason: requires(acknowledges, stored),
  async run(lab) {
    await lab.seed(lab.messages(COUNT));
    const sink = new StuckSink((message) => lab.numberOf(message) === STUCK);
    const route = lab.routes.from(sink, { concurrency: 8, batch_size: 4 });
    await lab.withTimeout(route.start(), "the start of the route");
    await lab.withTimeout(sink.reached, "the stuck batch and concurrent batches");
    await route.stop({ graceMs: 0 });

    const rest = await lab.remaining();
    for (const message of sink.held) {
      const n = lab.numberOf(message);
      ok(rest.includes(n), `message ${n} was never accepted and is gone from the source`);
    }
  },
};

/** Accepts every batch except the one that contains a given message. */
class StuckSink implements Publisher {
  readonly held: Message[] = [];
  /** Resolves when the batch is stuck and some others were accepted. */
  readonly reached: Promise<void>;
  private readonly isStuck: (message: Message) => boolean;
  private passed = 0;
  private reach!: () => void;

  constructor(isStuck: (message: Message) => boolean) {
    this.isStuck = isStuck;
    this.reached = new Promise((resolve) => {
      this.reach = resolve;
    });
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<undefined> {
    const messages = [...batch];
    const stuck = messages.some(this.isStuck);
    if (stuck) this.held.push(...messages);
    else this.passed++;
    if (this.held.length > 0 && this.passed >= OTHERS) this.reach();
    if (!stuck) return;
    await orAborted(new Promise(() => {}), signal);
  }

  async close(): Promise<void> {}
}
