/** Each reader runs once. Its messages and its description are then replayed into every target. */
import aggregate from "@mqb/aggregate";
import clickhouse from "@mqb/clickhouse";
import { createBridge, createRegistry } from "@mqb/core";
import expression from "@mqb/expression";
import file from "@mqb/file";
import mongodb from "@mqb/mongodb";
import mysql from "@mqb/mysql";
import postgres from "@mqb/postgres";
import { batchOf, type Consumer, describeError, endOfInput, Message, type OpenContext, type Publisher } from "@mqb/sdk";
import { DEAD_LETTER } from "@mqb/sdk/commands";
import type { TableDescription } from "@mqb/sdk/tables";
import sqlite from "@mqb/sqlite";
import standard from "@mqb/standard";
import { type FakeEndpoint, fakePlugin, recordingLogger } from "@mqb/testkit";
import transform from "@mqb/transform";

const CONNECTORS = [file, postgres, mysql, sqlite, clickhouse, mongodb];
const STEPS = [standard, expression, transform, aggregate];

export interface Recording {
  readonly messages: readonly Message[];
  readonly tables: readonly TableDescription[];
  /** Whether the input declares that it produces change events. */
  readonly changes: boolean;
}

/** Runs a route to the end of its input. Throws if it fails. */
export async function drain(config: object, fakes: Record<string, FakeEndpoint> = {}): Promise<void> {
  const registry = createRegistry([...CONNECTORS, ...STEPS, fakePlugin(fakes)]);
  const bridge = createBridge({ registry, log: recordingLogger() });
  try {
    const route = bridge.route("matrix", { ...config, exit_on_empty: true, startup_timeout_ms: 60_000 });
    await route.start();
    const { outcome, error } = await route.done;
    if (outcome !== "completed") throw new Error(`the route ${outcome}: ${describeError(error)}`);
  } finally {
    await bridge.stop();
  }
}

function collector(messages: Message[], afterSend?: () => Promise<void>): Publisher {
  return {
    async send(batch) {
      for (const { payload, metadata } of batch) messages.push(new Message(Buffer.from(payload), new Map(metadata)));
      await afterSend?.();
      return undefined;
    },
    close: async () => {},
  };
}

export async function record(input: object): Promise<Recording> {
  const recording = { messages: [] as Message[], tables: [] as readonly TableDescription[], changes: false };
  const publisher = (_: unknown, context: OpenContext) =>
    collector(recording.messages, async () => {
      recording.tables = await context.tables.describeInput();
      recording.changes = context.routeInput?.changes === true;
    });
  await drain({ input, output: { collect: {} } }, { collect: { publisher } });
  return recording;
}

/**
 * Writes the messages, and returns the error of each rejected one by its `id`.
 * @param delivered Receives the messages of the output `{ deliver: {} }`.
 */
export async function replay(
  recording: Recording,
  output: object,
  steps: readonly object[] = [],
  delivered: Message[] = [],
): Promise<Map<number, string>> {
  const pending = [...recording.messages];
  const consumer: Consumer = {
    async receive(max) {
      if (pending.length === 0) throw endOfInput();
      return { batch: batchOf(pending.splice(0, max)), commit: async () => {} };
    },
    describe: async () => recording.tables,
    close: async () => {},
  };
  const rejected: Message[] = [];
  await drain(
    {
      input: { replay: {} },
      output: {
        ...(recording.changes ? applyingChanges(output) : output),
        middlewares: [...steps, { dlq: { endpoint: { collect: {} } } }],
      },
      batch_size: 1000,
      concurrency: 1,
    },
    {
      replay: { consumer, input: { changes: recording.changes } },
      collect: { publisher: collector(rejected) },
      deliver: { publisher: collector(delivered) },
    },
  );
  return new Map(rejected.map((message) => [idOf(message), message.metadata.get(DEAD_LETTER.error)!]));
}

/** Makes a database apply change events, as a copy does. */
function applyingChanges(output: object): object {
  const [type = "", config] = Object.entries(output)[0] ?? [];
  return ["sqlx", "clickhouse", "mongodb"].includes(type) ? { [type]: { apply_changes: true, ...config } } : output;
}

export function idOf({ payload }: Message): number {
  return (JSON.parse(Buffer.from(payload).toString()) as { id: number }).id;
}
