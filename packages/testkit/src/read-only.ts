import { createBridge, createRegistry } from "@mqb/core";
import { isEndOfInput, type Message, type Plugin, silentLogger } from "@mqb/core/plugin";

/**
 * Drains an input as a dry run does, one message at a time. Afterwards, assert with an independent client that the system
 * is unchanged.
 * @example
 * expect(await drainReadOnly([acme], { acme: { queue } })).toHaveLength(3);
 * @throws `MQB_CORE_NOT_READ_ONLY` if the input does not declare `readOnly`, or the error of the input.
 */
export async function drainReadOnly(plugins: readonly Plugin[], input: unknown, baseDir = "."): Promise<Message[]> {
  const bridge = createBridge({ registry: createRegistry(plugins), log: silentLogger, baseDir, readOnly: true });
  const consumer = await bridge.openConsumer(input, { draining: true });
  const { signal } = new AbortController();
  const messages: Message[] = [];
  try {
    for (;;) {
      const delivery = await consumer.receive(1, signal);
      for (const message of delivery.batch) messages.push(message.detach());
      await delivery.commit();
    }
  } catch (error) {
    if (isEndOfInput(error)) return messages;
    throw error;
  } finally {
    await consumer.close();
  }
}
