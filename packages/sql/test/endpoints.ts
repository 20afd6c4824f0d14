import { inspect } from "node:util";
import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, type ColumnType, codeOf, isEndOfInput, Message, type Plugin, systemClock } from "@mqb/core/plugin";
import { compileFields } from "@mqb/json";
import { fakeContext } from "@mqb/testkit";
import type { SqlxConfig } from "../src/options/config.ts";
import { openInput } from "../src/source/open-input.ts";

type Options = Readonly<Record<string, unknown>>;

/** Returns helpers that open the `sqlx` endpoint of a database plugin, by default with the standard forms of values. */
export function sqlEndpoints(plugin: Plugin) {
  const registry = createRegistry([plugin]);

  /** Sends the payloads as one batch, and returns the error of each failed message by index. */
  async function send(options: Options, payloads: readonly (string | Message)[]): Promise<Map<number, string>> {
    const publisher = await createBridge({ registry }).openPublisher({
      sqlx: { value_format: "standard", ...options },
    });
    try {
      const messages = payloads.map((payload) => (typeof payload === "string" ? new Message(payload) : payload));
      const outcomes = (await publisher.send(batchOf(messages), new AbortController().signal)) ?? [];
      const failed = new Map<number, string>();
      for (const [index, outcome] of outcomes.entries())
        if (outcome.type === "failed")
          failed.set(index, `${codeOf(outcome.error)}: ${(outcome.error as Error).message}`);
      return failed;
    } finally {
      await publisher.close();
    }
  }

  /** Drains an input and returns its payloads. */
  async function read(options: Options, max = 1000): Promise<string[]> {
    const consumer = await openInput(options as SqlxConfig, {
      ...fakeContext({ plugins: [plugin], drain: {} }),
      clock: systemClock,
    });
    const texts: string[] = [];
    try {
      for (;;) {
        const delivery = await consumer.receive(max, new AbortController().signal);
        texts.push(...Array.from(delivery.batch, (message) => message.text()));
        await delivery.commit();
      }
    } catch (error) {
      if (isEndOfInput(error)) return texts;
      throw error;
    } finally {
      await consumer.close();
    }
  }

  /** Returns the replies of a lookup to `{"id":1}` up to `{"id":count}`. */
  async function lookUp(options: Options, count: number): Promise<string[]> {
    const publisher = await createBridge({ registry }).openPublisher({
      sqlx: { value_format: "standard", ...options },
    });
    try {
      const requests = batchOf(Array.from({ length: count }, (_, i) => new Message(`{"id":${i + 1}}`)));
      const outcomes = (await publisher.send(requests, new AbortController().signal)) ?? [];
      return outcomes.map((outcome) => (outcome.type === "replied" ? outcome.message.text() : inspect(outcome)));
    } finally {
      await publisher.close();
    }
  }

  /** Reads a table, whose column `id` counts from 1, in every way that `sqlx` has. */
  async function readEveryWay(options: Options, table: string): Promise<Record<string, string[]>> {
    const scan = await read({ ...options, table });
    const replies = (query: string) => lookUp({ ...options, table, lookup_query: query }, scan.length);
    const select = `SELECT * FROM ${table} WHERE id = \${payload:id}`;
    return {
      scan,
      cursor: await read({ ...options, table, cursor_column: "id", cursor_safety: "none" }),
      query: await read({ ...options, query: `SELECT * FROM ${table} ORDER BY id` }),
      lookup: await replies(select),
      // A statement that may write is not batched.
      "single lookup": await replies(`${select} AND 'update' <> ''`),
    };
  }

  /** Returns the type that an input gives to each column. */
  async function describedTypes(options: Options): Promise<Record<string, ColumnType>> {
    const consumer = await openInput(options as SqlxConfig, {
      ...fakeContext({ plugins: [plugin] }),
      clock: systemClock,
    });
    try {
      return Object.fromEntries((await consumer.describe!())[0]!.columns.map(({ name, type }) => [name, type]));
    } finally {
      await consumer.close();
    }
  }

  return { send, read, lookUp, readEveryWay, describedTypes };
}

/** Splits JSON objects into the exact text of their members, by name and then by row. */
export function columnTexts(rows: readonly string[], names: readonly string[]): Record<string, string[]> {
  const finder = compileFields(names.map((name) => [name]));
  const values = rows.map((row) => {
    const bytes = Buffer.from(row);
    JSON.parse(row);
    finder.find(bytes, 0, bytes.length);
    return names.map((_, i) => bytes.toString("utf8", finder.starts[i], finder.ends[i]));
  });
  return Object.fromEntries(names.map((name, i) => [name, values.map((row) => row[i]!)]));
}
