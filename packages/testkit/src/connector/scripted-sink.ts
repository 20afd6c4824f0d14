import { deepEqual } from "node:assert/strict";
import type { Route } from "@mqb/core";
import { type Message, MqbError } from "@mqb/core/plugin";
import { CollectingPublisher } from "../fakes/collecting-publisher.ts";
import { eventually } from "../wait.ts";
import type { ConnectorLab } from "./lab.ts";
import type { RouteFromInput } from "./route-lab.ts";

/** Message `n` is a version of the key `n % KEYS`. */
export const KEYS = 3;

const NOT_ATTEMPTED = new MqbError("MQB_NOT_ATTEMPTED", "retryable", "an earlier message has failed");

/** Returns a new object each time, because a route does not blame a message for an error that several share. */
export function transientError(): MqbError {
  return new MqbError("MQB_TEST_TRANSIENT", "retryable", "the sink cannot write this message now");
}

/** Writes the messages `from` to `to - 1`, with their partition keys if the system has them. */
export function seedVersions(lab: ConnectorLab, from: number, to: number): Promise<void> {
  const { withKey = (message: Message) => message } = lab.tested.fixture;
  return lab.seed(lab.messages(to - from, from).map((message, i) => withKey(message, `key-${(from + i) % KEYS}`)));
}

export function range(count: number): number[] {
  return Array.from({ length: count }, (_, n) => n);
}

/** A sink that outlives its routes, like a database, and fails messages by their number. */
export class ScriptedSink extends CollectingPublisher {
  /** The numbers of the accepted messages in the order of their writes, including repeats. */
  readonly written: number[] = [];
  /** Returns the error for message `n`, or undefined to accept it. */
  errorFor: ((n: number) => MqbError | undefined) | undefined;
  /** Attempts no message of a batch after a failed one, like a sink that makes one request after another. */
  isSerial = false;
  private readonly failed: number[] = [];
  private readonly lab: ConnectorLab;

  constructor(lab: ConnectorLab) {
    super();
    this.lab = lab;

    let hasFailure = false;
    this.failWhen((message, index) => {
      if (index === 0) hasFailure = false;
      if (hasFailure && this.isSerial) return NOT_ATTEMPTED;

      const n = lab.numberOf(message);
      const error = this.errorFor?.(n);
      (error ? this.failed : this.written).push(n);
      hasFailure ||= error !== undefined;
      return error;
    });
  }

  /** Starts a route from the tested source into this sink, as a new process would. */
  async start(options: RouteFromInput): Promise<Route> {
    const route = this.lab.routes.from(this, { reconnect_interval_ms: 20, newSession: true, ...options });
    await this.lab.withTimeout(route.start(), "the start of the route");
    return route;
  }

  failuresOf(n: number): number {
    return this.failed.filter((failed) => failed === n).length;
  }

  /** Waits until each of these messages is written. */
  async waitFor(numbers: readonly number[]): Promise<void> {
    const missing = () => numbers.filter((n) => !this.written.includes(n));
    try {
      await eventually(() => missing().length === 0, "the arrival of the messages", this.lab.waitTimeoutMs);
    } catch (error) {
      (error as Error).message += `; missing: ${missing().join(", ")}`;
      throw error;
    }
  }

  assertNoRepeats(): void {
    const repeated = new Set(this.written.filter((n, index) => this.written.indexOf(n) !== index));
    deepEqual([...repeated], [], `messages were written again after their success: ${[...repeated].join(", ")}`);
  }
}
