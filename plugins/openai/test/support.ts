import { batchOf, Message, type MqbError, systemClock } from "@mqb/sdk";
import { fakeContext } from "@mqb/testkit";
import { onTestFinished } from "vitest";
import plugin from "../src/index.ts";

/** Opens an endpoint. `ask` sends `{"t": text}` messages and returns each reply's payload or error. */
export async function open(name: string, written: object) {
  const definition = plugin.endpoints![name]!;
  const result = await definition.schema["~standard"].validate({ model: "m1", ...written });
  if (result.issues) throw new Error(JSON.stringify(result.issues));
  const config = result.value as never;
  const context = fakeContext({ side: "output", clock: systemClock });
  const publisher = await definition.output!.open(config, context);
  onTestFinished(() => publisher.close());
  return {
    probe: async () => (await definition.commands!.probe!(config, context)).map(({ check, ok }) => `${check} ${ok}`),
    async ask(...texts: string[]): Promise<(string | MqbError)[]> {
      const batch = batchOf(texts.map((t) => new Message(JSON.stringify({ t }))));
      const outcomes = await publisher.send(batch, new AbortController().signal);
      return outcomes!.map((outcome, i) => {
        if (outcome.type === "failed") return outcome.error as MqbError;
        return outcome.type === "replied" && outcome.message.id === batch.id(i) ? outcome.message.text() : outcome.type;
      });
    },
  };
}
