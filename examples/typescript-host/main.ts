import { createBridge, type Message, MqbError } from "@mqb/bridge";
import file from "@mqb/file";

interface Reading {
  readonly sensor: string;
  readonly celsius?: number;
}

/** Converts warm readings to Fahrenheit, skips cold ones and rejects invalid ones permanently. */
function convert(message: Message) {
  const { sensor, celsius } = message.json() as Reading;
  if (celsius === undefined) throw new MqbError("EXAMPLE_NO_READING", "permanent", `${sensor} sent no temperature`);
  if (celsius < 0) return undefined;
  return { sensor, fahrenheit: celsius * 1.8 + 32 };
}

const bridge = createBridge({ plugins: [file] });

// The types of the plugins are known here: a misspelled option is an error in the editor.
const route = bridge.route("convert", {
  input: { file: { path: "readings.jsonl", format: "raw" } },
  handler: convert,
  output: { file: { path: "out/readings.jsonl", format: "raw" }, middlewares: [{ retry: { max_attempts: 3 } }] },
  exit_on_empty: true,
});
await route.start();
const { outcome, accounting, drops } = await route.done;
console.log(`${outcome}: ${accounting.received} received, ${accounting.delivered} delivered`);
for (const { code, count, cause } of drops) console.log(`${count} failed: ${code}, ${cause}`);
