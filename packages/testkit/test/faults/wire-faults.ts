import { batchOf, type Message, MqbError } from "@mqb/core/plugin";
import type { ConnectorFixture } from "../../src/index.ts";
import type { WireFault } from "../support/wire-connector.ts";
import { redeliversLate } from "./progress-faults.ts";

/** A connector that mishandles connection failures, and the scenario that must detect it. */
export interface FaultyWireConnector {
  readonly scenario: string;
  readonly fault: WireFault;
  readonly fixture?: Partial<ConnectorFixture>;
}

export const wireFaults: Readonly<Record<string, FaultyWireConnector>> = {
  "reports an unreachable source as a permanent error": {
    scenario: "an unreachable source fails with a coded connection error",
    fault: { connectionError: (reason) => new MqbError("MQB_WIRE", "permanent", reason) },
  },
  "reports an unreachable sink without a code": {
    scenario: "an unreachable sink fails with a coded connection error",
    fault: { connectionError: (reason) => new Error(reason) },
  },
  "passes the probe of an unreachable source": {
    scenario: "probing an unreachable source reports the problem without throwing",
    fault: { probe: async () => [{ check: "reachable", ok: true, detail: "surely" }] },
  },
  "throws when probing an unreachable sink": {
    scenario: "probing an unreachable sink reports the problem without throwing",
    fault: {
      probe: async () => {
        throw new MqbError("MQB_WIRE", "connection", "gone");
      },
    },
  },
  "redelivers the messages of a broken connection after newer ones": {
    scenario: "last value wins: after the source's connection breaks",
    fault: { consumer: redeliversLate },
  },
  "redelivers the messages of a killed reader after newer ones": {
    scenario: "last value wins: after the reader is killed",
    fault: { consumer: redeliversLate },
  },
  "ignores a lost connection": {
    scenario: "a waiting source detects a dropped connection and resumes after it is reopened",
    fault: {
      consumer: (inner) => ({
        ...delegate(inner),
        receive: (max, signal) => inner.receive(max, signal).catch(() => new Promise(() => {})),
      }),
    },
  },
  "acks prefetched messages": {
    scenario: "a route delivers every message when its source is disconnected repeatedly",
    fault: {
      consumer(inner) {
        const prefetched: Message[] = [];
        return {
          ...delegate(inner),
          async receive(max, signal) {
            if (!inner.status!().healthy) throw new MqbError("MQB_WIRE", "connection", "gone");
            if (prefetched.length === 0) {
              const { batch, commit } = await inner.receive(100, signal);
              await commit();
              prefetched.push(...batch);
            }
            return { batch: batchOf(prefetched.splice(0, max)), commit: async () => {} };
          },
        };
      },
    },
  },
  "treats a socket write as an ack": {
    scenario: "a route delivers every message when its sink is disconnected repeatedly",
    fault: {
      publisher: (inner) => ({
        ...delegate(inner),
        async send(batch) {
          void inner.send(batch, new AbortController().signal).catch(() => {});
          return undefined;
        },
      }),
    },
  },
  "accepts messages without a response": {
    scenario: "a send on a stalled connection is not accepted and ends when its signal aborts",
    fault: {
      publisher: (inner) => ({
        ...delegate(inner),
        async send(batch) {
          void inner.send(batch, new AbortController().signal).catch(() => {});
          return undefined;
        },
      }),
    },
  },
  "waits for the server at an abort": {
    scenario: "a source on a stalled connection can be aborted and closed",
    fault: {
      consumer: (inner) => ({ ...delegate(inner), receive: (max) => inner.receive(max, new AbortController().signal) }),
    },
  },
  "loses uncommitted messages when the server restarts": {
    scenario: "uncommitted messages survive a server restart",
    fault: {
      consumer: (inner) => ({
        ...delegate(inner),
        async receive(max, signal) {
          const { batch, commit } = await inner.receive(max, signal);
          await commit();
          return { batch, commit: async () => {} };
        },
      }),
    },
  },
};

/** Copies an endpoint's methods so that some can be overridden. */
export function delegate<T extends object>(inner: T): T {
  const methods = Object.getOwnPropertyNames(Object.getPrototypeOf(inner)).filter((name) => name !== "constructor");
  const bound = methods.map((name) => [name, (Reflect.get(inner, name) as () => unknown).bind(inner)]);
  return Object.fromEntries(bound) as T;
}
