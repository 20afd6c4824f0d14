import { readFileSync } from "node:fs";
import { createBridge, createRegistry } from "@mqb/core";
import kafka from "@mqb/kafka";
import postgres from "@mqb/postgres";
import schemaRegistry from "@mqb/schema-registry";
import {
  batchOf,
  describeError,
  endOfInput,
  type InputCapabilities,
  Message,
  type OpenContext,
  type Plugin,
} from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import standard from "@mqb/standard";
import { fakePlugin, recordingLogger } from "@mqb/testkit";
import plugin from "../src/index.ts";

/** A Kafka record of Kafka Connect's JsonConverter. */
export interface KafkaRecord {
  readonly key: string | null;
  readonly value: string | null;
}

/** The format of recorded.json. Keys and values refer to `schemas` by index, to keep the file small. */
export interface Recording {
  readonly schemas: string[];
  readonly records: readonly (readonly ([schema: number, payload: string] | null)[])[];
}

export const RECORDING = new URL("fixtures/recorded.json", import.meta.url);

export function fixture(name: string): string {
  return readFileSync(new URL(`fixtures/${name}`, import.meta.url), "utf8");
}

/** The records that Debezium wrote for schema.sql and changes.sql. engine.nightly.test.ts records them. */
export function recorded({ hasSchemas = true } = {}): KafkaRecord[] {
  const { schemas, records } = JSON.parse(fixture("recorded.json")) as Recording;
  return records.map((parts) => {
    const [key = null, value = null] = parts.map(
      (part) => part && (hasSchemas ? `{"schema":${schemas[part[0]]},"payload":${part[1]}}` : part[1]),
    );
    return { key, value };
  });
}

/** The message that a Kafka input delivers. */
export function toMessage({ key, value }: KafkaRecord, headers: Record<string, string> = {}): Message {
  return new Message(value ?? "", {
    ...headers,
    ...(key === null ? { "mqb.kafka.null_key": "true" } : { "mqb.kafka.key": key }),
    ...(value === null && { "mqb.kafka.tombstone": "true" }),
  });
}

/** Drains a route. `error` is set if it fails. */
export async function drain(config: object, ...plugins: Plugin[]) {
  const log = recordingLogger();
  const registry = createRegistry([plugin, standard, kafka, postgres, schemaRegistry, ...plugins]);
  const bridge = createBridge({ registry, log });
  try {
    const route = bridge.route("shop", { exit_on_empty: true, startup_timeout_ms: 60_000, ...config });
    await route.start();
    const { error, accounting } = await route.done;
    const warnings = log.entries.filter(({ level }) => level === "warn").map(({ message }) => message);
    return { error: error === undefined ? undefined : describeError(error), accounting, warnings };
  } finally {
    await bridge.stop();
  }
}

interface Pipeline {
  readonly input?: readonly object[];
  readonly output?: readonly object[];
  readonly capabilities?: Partial<InputCapabilities>;
  readonly tables?: readonly TableDescription[];
  readonly route?: object;
}

/** Passes messages through middlewares. `tables` is what the sink learns from `describeInput`. */
export async function run(
  messages: readonly Message[],
  { input, output, capabilities, tables, route }: Pipeline,
  ...plugins: Plugin[]
) {
  const queue = [...messages];
  const sent: Message[] = [];
  let described: readonly TableDescription[] = [];
  const consumer = {
    async receive(max: number) {
      if (queue.length === 0) throw endOfInput();
      return { batch: batchOf(queue.splice(0, max)), async commit() {} };
    },
    describe: async () => tables ?? [],
    async close() {},
  };
  const publisher = (_: unknown, context: OpenContext) => ({
    async send(batch: Iterable<Message>) {
      sent.push(...Array.from(batch, (message) => message.detach()));
      described = await context.tables.describeInput();
      return undefined;
    },
    async close() {},
  });
  const config = {
    input: { from: {}, middlewares: input ?? [] },
    output: { to: {}, middlewares: output ?? [] },
    batch_size: 1000,
    on_error: "fail",
    ...route,
  };
  const result = await drain(
    config,
    fakePlugin({ from: { consumer, input: capabilities ?? {} }, to: { publisher } }),
    ...plugins,
  );
  return { ...result, sent, tables: described };
}

/** A change event as `operation table key payload`, followed by its other metadata. */
export function summarize(message: Message): string {
  const get = (name: string) => message.metadata.get(`mqb.change.${name}`);
  const others = ["previous_key", "unchanged", "old_row"].flatMap((name) => (get(name) ? `${name}=${get(name)}` : []));
  return [get("operation"), get("table"), get("key") ?? "-", message.text(), ...others].join(" ");
}
