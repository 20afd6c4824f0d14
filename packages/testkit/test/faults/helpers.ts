import {
  ACCEPTED,
  batchOf,
  type Consumer,
  type Delivery,
  type Disposition,
  failed,
  type Message,
  MqbError,
  type Publisher,
} from "@mqb/core/plugin";
import type { ConnectorFixture } from "../../src/index.ts";
import type { Fault, QueueConfig } from "../support/queue-connector.ts";

/** A connector with one bug, and the scenario that must detect it. */
export interface FaultyConnector {
  /** A substring of the name of the scenario that must fail. */
  readonly scenario: string;
  /** The connector that has the bug. Default: queue. */
  readonly in?: "queue" | "log";
  /** The expected assertion message. Default: any. */
  readonly error?: RegExp;
  readonly fault: Fault;
  readonly config?: Partial<QueueConfig>;
  readonly fixture?: Partial<ConnectorFixture>;
}

/** Keyed by a description of the bug. */
export type Faults = Readonly<Record<string, FaultyConnector>>;

/** Changes every message that is received. */
export const mapMessages =
  (change: (message: Message) => Message) =>
  (inner: Consumer): Consumer => ({
    ...source(inner),
    async receive(max, signal) {
      const { batch, commit } = await inner.receive(max, signal);
      return { batch: batchOf(Array.from(batch, change)), commit };
    },
  });

/** Intercepts commits. */
export const mapCommit =
  (
    change: (
      commit: Delivery["commit"],
      dispositions: readonly Disposition[] | undefined,
      length: number,
    ) => Promise<void>,
  ) =>
  (inner: Consumer): Consumer => ({
    ...source(inner),
    async receive(max, signal) {
      const { batch, commit } = await inner.receive(max, signal);
      return { batch, commit: (dispositions) => change(commit, dispositions, batch.length) };
    },
  });

export const nextTick = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Copies an endpoint's methods so that some can be overridden. */
export function source(
  inner: Consumer,
): Consumer & { status(): NonNullable<ReturnType<NonNullable<Consumer["status"]>>> } {
  return {
    receive: (max, signal) => inner.receive(max, signal),
    close: () => inner.close(),
    status: () => inner.status!(),
  };
}

export function sink(inner: Publisher): Publisher {
  return {
    send: (batch, signal) => inner.send(batch, signal),
    flush: async () => inner.flush?.(),
    close: () => inner.close(),
    status: () => inner.status!(),
  };
}

/** A sink that rejects certain messages with an error of this kind. */
export function rejecting(kind: "retryable" | "permanent", bad: (message: Message) => boolean): Fault {
  return {
    publisher: (inner) => ({
      ...sink(inner),
      async send(batch, signal) {
        const good = Uint32Array.from(Array.from(batch, (m, i) => (bad(m) ? -1 : i)).filter((i) => i >= 0));
        await inner.send(batch.select(good), signal);
        return Array.from(batch, (m) => (bad(m) ? failed(new MqbError("MQB_TEST", kind, "too large")) : ACCEPTED));
      },
    }),
  };
}
