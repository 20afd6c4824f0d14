import { batchOf, type Message, MqbError } from "@mqb/core/plugin";
import type { WireFault } from "../support/wire-connector.ts";
import { delegate, type FaultyWireConnector } from "./wire-faults.ts";

const LATE_MS = 50;
const LEAK_MS = 2000;

const never = (): Promise<never> => new Promise(() => {});
const late = (): Promise<"late"> => new Promise((resolve) => setTimeout(() => resolve("late"), LATE_MS));

const acksPrefetched: WireFault = {
  consumer(inner) {
    const prefetched: Message[] = [];
    return {
      ...delegate(inner),
      async receive(max, signal) {
        if (!inner.status!().healthy) throw new MqbError("MQB_WIRE", "connection", "gone");
        if (prefetched.length === 0) {
          const { batch, commit } = await inner.receive(200, signal);
          await commit();
          prefetched.push(...batch);
        }
        return { batch: batchOf(prefetched.splice(0, max)), commit: async () => {} };
      },
    };
  },
};

const acceptsUnconfirmed: WireFault = {
  publisher: (inner) => ({
    ...delegate(inner),
    async send(batch) {
      void inner.send(batch, new AbortController().signal).catch(() => {});
      return undefined;
    },
  }),
};

/** Connectors that mishandle network and server failures, and the scenarios that must detect them. */
export const networkFaults: Readonly<Record<string, FaultyWireConnector>> = {
  "ignores that the server closed its source's connection": {
    scenario: "a route whose source's connection is closed by the server",
    fault: {
      consumer: (inner) => ({ ...delegate(inner), receive: (max, signal) => inner.receive(max, signal).catch(never) }),
    },
  },
  "acks prefetched messages before a connection is refused": {
    scenario: "a route whose source's connection is dropped and temporarily refused",
    fault: acksPrefetched,
  },
  "acks prefetched messages before a connection is reset": {
    scenario: "a route whose source's connection is dropped and temporarily reset",
    fault: acksPrefetched,
  },
  "discards late deliveries": {
    scenario: "a route whose source's connection stalls temporarily",
    fault: {
      consumer: (inner) => ({
        ...delegate(inner),
        async receive(max, signal) {
          const receiving = inner.receive(max, signal);
          const first = await Promise.race([receiving, late()]);
          if (first !== "late") return first;
          void receiving.then(({ commit }) => commit()).catch(() => {});
          return { batch: batchOf([]), commit: async () => {} };
        },
      }),
    },
  },
  "acks prefetched messages before a connection stalls": {
    scenario: "a route whose source's connection stalls and is then dropped",
    fault: acksPrefetched,
  },
  "waits indefinitely for a response on a closed connection": {
    scenario: "a route whose sink's connection is closed by the server",
    fault: {
      publisher: (inner) => ({ ...delegate(inner), send: (batch, signal) => inner.send(batch, signal).catch(never) }),
    },
  },
  "accepts unconfirmed writes when a connection is refused": {
    scenario: "a route whose sink's connection is dropped and temporarily refused",
    fault: acceptsUnconfirmed,
  },
  "accepts unconfirmed writes when a connection is reset": {
    scenario: "a route whose sink's connection is dropped and temporarily reset",
    fault: acceptsUnconfirmed,
  },
  "discards batches while a connection is slow": {
    scenario: "a route whose sink's connection stalls temporarily",
    fault: {
      publisher(inner) {
        let busy = false;
        return {
          ...delegate(inner),
          async send(batch, signal) {
            if (busy) return undefined;
            busy = true;
            const sending = inner.send(batch, signal).finally(() => (busy = false));
            await Promise.race([sending, late()]);
            return undefined;
          },
        };
      },
    },
  },
  "accepts unconfirmed writes when a connection stalls": {
    scenario: "a route whose sink's connection stalls and is then dropped",
    fault: acceptsUnconfirmed,
  },
  "acks prefetched messages before a server restart": {
    scenario: "a route from a server that is restarted",
    fault: acksPrefetched,
  },
  "acks prefetched messages before a server crash": {
    scenario: "a route from a server that is killed",
    fault: acksPrefetched,
  },
  "accepts unconfirmed writes during a server restart": {
    scenario: "a route into a server that is restarted",
    fault: acceptsUnconfirmed,
  },
  "accepts unconfirmed writes during a server crash": {
    scenario: "a route into a server that is killed",
    fault: acceptsUnconfirmed,
  },
  "sends no heartbeats": {
    scenario: "a route whose source's connection goes silent",
    fault: {},
  },
  "waits for a confirmation without a deadline": {
    scenario: "a route whose sink's connection goes silent",
    fault: {},
  },
  "uses a silent shared connection again": {
    scenario: "a route whose sink's connection goes silent",
    fault: {},
    fixture: { silence: { shorten: (config) => ({ ...config, heartbeatMs: 100 }) } },
  },
  "waits for its receive when it closes": {
    scenario: "closing a source ends a pending receive on a stalled connection",
    fault: {
      consumer(inner) {
        let receiving: Promise<unknown> = Promise.resolve();
        return {
          ...delegate(inner),
          receive(max, signal) {
            const delivery = inner.receive(max, signal);
            receiving = delivery;
            return delivery;
          },
          async close() {
            await receiving;
            await inner.close();
          },
        };
      },
    },
  },
  "waits for its send when it closes": {
    scenario: "closing a sink does not wait for a send on a stalled connection",
    fault: {
      publisher(inner) {
        let sending: Promise<unknown> = Promise.resolve();
        return {
          ...delegate(inner),
          send(batch, signal) {
            const outcomes = inner.send(batch, signal);
            sending = outcomes;
            return outcomes;
          },
          async close() {
            await sending;
            await inner.close();
          },
        };
      },
    },
  },
  "keeps retrying after it is closed": {
    scenario: "leaks no socket, timer or shared client after its connection was dropped and refused",
    fault: {
      consumer: (inner) => ({
        ...delegate(inner),
        receive: (max, signal) =>
          inner.receive(max, signal).finally(() => {
            setTimeout(() => {}, LEAK_MS);
          }),
      }),
    },
  },
  "opens a connection for each sink": {
    scenario: "two sinks with the same settings share",
    fault: { sharesNothing: true },
  },
  "opens a connection for each source": {
    scenario: "two sources with the same settings share",
    fault: {},
    fixture: { sharesConnection: ["input"] },
  },
  "always reports a healthy status": {
    scenario: "the status of a sink reports a lost connection",
    fault: { publisher: (inner) => ({ ...delegate(inner), status: () => ({ healthy: true, target: "t" }) }) },
  },
};
