import { deepEqual, ok } from "node:assert/strict";
import { type DeferredAcks, describeError, MqbError, type Publisher } from "@mqb/core/plugin";
import { eventually } from "../../wait.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { keepsMessages } from "../requirements.ts";

/** More than the usual prefetch window. */
const COUNT = 130;
/** With this limit, the route lets the source forget the later payloads. */
const OPTIONS = { batch_size: 16, max_in_flight_bytes: 80_000, reconnect_interval_ms: 10 } as const;

export const deferredAcks: ConnectorScenario = {
  name: "a sink that defers acks, like a rolling file, is not stalled by the prefetch window, and a lost file is redelivered",
  skipReason: keepsMessages,
  async run(lab) {
    await lab.seed(lab.messages(COUNT));
    const files = new RollingFiles(lab);
    const route = lab.routes.fromDeferring(({ acks }) => files.open(acks.deferredAcks!), OPTIONS);
    await lab.withTimeout(route.start(), "the start of the route");
    let failure: unknown;
    void route.done.then(({ error }) => (failure = error));
    await eventually(() => files.stored.size === COUNT || failure !== undefined, "every message", lab.waitTimeoutMs);
    // A statement that runs once cannot repeat its rows.
    if (failure) return ok(!lab.subject.input!.advances, describeError(failure));
    await route.stop();
    if (lab.subject.input!.advances) deepEqual(await lab.remaining(), [], "stored messages were not acked");
  },
};

/** Completes a file only on demand or with the last message. The first file is lost. */
class RollingFiles {
  readonly stored = new Set<number>();
  private readonly lab: ConnectorLab;
  private hasFailed = false;

  constructor(lab: ConnectorLab) {
    this.lab = lab;
  }

  open(acks: DeferredAcks): Publisher {
    let file: { readonly numbers: number[]; readonly settle: (error?: Error) => void } | undefined;
    const complete = (): void => {
      if (!file) return;
      if (this.hasFailed) for (const n of file.numbers) this.stored.add(n);
      file.settle(this.hasFailed ? undefined : new MqbError("MQB_TEST_UPLOAD", "connection", "the upload failed"));
      this.hasFailed = true;
      file = undefined;
    };
    const stopListening = acks.onDemand(complete);
    return {
      send: async (batch) => {
        if (!file) {
          const durable = new Promise<void>((resolve, reject) => {
            file = { numbers: [], settle: (error) => (error ? reject(error) : resolve()) };
          });
          acks.until(durable);
        }
        for (const message of batch) file!.numbers.push(this.lab.numberOf(message));
        if (new Set([...this.stored, ...file!.numbers]).size === COUNT) complete();
        return undefined;
      },
      close: async () => stopListening(),
    };
  }
}
