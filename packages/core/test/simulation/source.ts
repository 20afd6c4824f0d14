import { onAbort } from "../../src/contract/abort.ts";
import type { InputCapabilities } from "../../src/contract/capabilities.ts";
import type { OpenContext } from "../../src/contract/context.ts";
import type { Disposition } from "../../src/contract/disposition.ts";
import { endOfInput } from "../../src/contract/end-of-input.ts";
import { type Consumer, type Delivery, EMPTY_DELIVERY } from "../../src/contract/endpoint.ts";
import type { Ownership } from "../../src/contract/ownership.ts";
import { batchOf } from "../../src/message/batch.ts";
import { Message } from "../../src/message/message.ts";
import { PARTITION } from "../fakes/partition.ts";
import { isOrdered, keyOf, MESSAGES, type Scenario } from "./scenario.ts";

export const CAPABILITIES: Record<Scenario["source"], Partial<InputCapabilities>> = {
  queue: {},
  log: PARTITION,
  lossy: { redelivery: "none" },
};

export interface SourceObserver {
  opened(): void;
  /** The route has asked for more messages. */
  reading(): void;
  delivered(numbers: readonly number[]): void;
  acked(number: number): void;
  nacked(number: number): void;
}

/**
 * A source of numbered messages that outlives routes and connections.
 * - `queue`: acks are individual. A nacked message goes to the back, unless the route is ordered.
 * - `log`: a commit covers all earlier messages. After a nack it advances no further, and is read again from there.
 * - `lossy`: each message is delivered once.
 */
export class SimulatedSource {
  /** The next call of this kind fails, and the connection with it. */
  failsNext: "commit" | "receive" | undefined;
  uncommittedDeliveries = 0;
  /** A rebalance is in progress. */
  isRevoked = false;
  readonly unacked = new Set(Array.from({ length: MESSAGES }, (_, number) => number));
  private readonly scenario: Scenario;
  private readonly observer: SourceObserver;
  private waiting = [...this.unacked];
  /** The messages of a log that `commitPart` has settled ahead of its position. */
  private readonly finishedEarly = new Set<number>();
  private isRewinding = false;

  private ownership: Ownership | undefined;
  private wake = () => {};

  constructor(scenario: Scenario, observer: SourceObserver) {
    this.scenario = scenario;
    this.observer = observer;
  }

  open({ acks, drain }: OpenContext): Consumer {
    this.observer.opened();
    this.ownership = acks.ownership;
    this.uncommittedDeliveries = 0;
    this.resume();

    let isConnected = true;
    const checkConnection = (call: "commit" | "receive"): void => {
      if (this.failsNext === call) [this.failsNext, isConnected] = [undefined, false];
      if (!isConnected) throw new Error(`the ${call} has failed`);
    };

    const receive: Consumer["receive"] = async (max, signal) => {
      checkConnection("receive");
      this.observer.reading();
      if (this.isRewinding && this.uncommittedDeliveries === 0) this.rewind();

      const isPaused = this.isRevoked || this.isRewinding;
      if (!isPaused && this.waiting.length > 0) return this.deliver(this.waiting.splice(0, max), checkConnection);
      if (!isPaused && drain) throw endOfInput();

      const woken = new Promise<void>((resolve) => (this.wake = resolve));
      await woken.then(onAbort(signal, this.wake));
      return EMPTY_DELIVERY;
    };
    return { receive, close: async () => void (isConnected = false) };
  }

  /** Starts a rebalance. */
  revoke(how: "release" | "lose"): void {
    this.isRevoked = true;
    this.ownership?.[how]();
  }

  /** Ends a rebalance. */
  resume(): void {
    this.isRevoked = false;
    if (this.scenario.source !== "lossy") this.rewind();
    this.ownership?.resume();
    this.wake();
  }

  private rewind(): void {
    this.waiting = [...this.unacked];
    this.finishedEarly.clear();
    this.isRewinding = false;
  }

  private deliver(numbers: readonly number[], checkConnection: (call: "commit") => void): Delivery {
    this.observer.delivered(numbers);
    this.uncommittedDeliveries += 1;
    const batch = batchOf(numbers.map((number) => this.messageOf(number)));
    batch.locate = (index) => `message ${numbers[index]}`;

    const commit: Delivery["commit"] = async (dispositions) => {
      checkConnection("commit");
      this.uncommittedDeliveries -= 1;
      for (const [index, number] of numbers.entries()) this.settle(number, dispositions?.[index]);
      this.wake();
    };
    const commitPart: Delivery["commitPart"] = async (dispositions) => {
      checkConnection("commit");
      for (const number of numbers.filter((_, index) => dispositions[index])) this.settleEarly(number);
    };
    return { batch, commit, commitPart: this.scenario.commitsParts ? commitPart : undefined };
  }

  private messageOf(number: number): Message {
    const key = keyOf(number, this.scenario);
    return new Message(String(number), key === undefined ? {} : { key: String(key) });
  }

  private settle(number: number, disposition: Disposition | undefined): void {
    const { source } = this.scenario;
    if (disposition?.type === "nack") {
      this.observer.nacked(number);
      if (source === "log") this.isRewinding = true;
      if (source === "queue") this.waiting.push(number);
      if (isOrdered(this.scenario)) this.waiting.sort((a, b) => a - b);
    } else if (source !== "log") this.ack(number);
    else if (!this.isRewinding) for (let earlier = 0; earlier <= number; earlier++) this.ack(earlier);
  }

  private settleEarly(number: number): void {
    if (this.scenario.source !== "log") {
      this.ack(number);
      return;
    }

    this.finishedEarly.add(number);
    for (const oldest of this.unacked) {
      if (!this.finishedEarly.has(oldest)) break;
      this.ack(oldest);
    }
  }

  private ack(number: number): void {
    if (this.unacked.delete(number)) this.observer.acked(number);
  }
}
