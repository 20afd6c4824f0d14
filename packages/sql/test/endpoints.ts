import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, codeOf, isEndOfInput, Message, type Plugin, systemClock } from "@mqb/core/plugin";
import { fakeContext } from "@mqb/testkit";
import type { SqlxConfig } from "../src/config.ts";
import { openInput } from "../src/open-input.ts";

type Options = Readonly<Record<string, unknown>>;

/** Returns helpers that open the `sqlx` endpoint of a database plugin. */
export function sqlEndpoints(plugin: Plugin) {
  const registry = createRegistry([plugin]);

  /** Sends the payloads as one batch, and returns the error of each failed message by index. */
  async function send(options: Options, payloads: readonly (string | Message)[]): Promise<Map<number, string>> {
    const publisher = await createBridge({ registry }).openPublisher({ sqlx: options });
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
      ...fakeContext({ plugins: [plugin], draining: true }),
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

  return { send, read };
}
