import { deepEqual, equal, ok } from "node:assert/strict";
import { describeError, kindOf, matchesKey } from "@mqb/core/plugin";
import { exchange } from "../exchange.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { input, output, preserves, requires } from "../requirements.ts";

const PLAIN: readonly (readonly [string, string])[] = [
  ["region", "north"],
  ["trace_id", "4bf92f3577b34da6a3ce929d0e0e4736"],
  ["x-retries", "3"],
  ["note", "two words, and a = sign; 100%"],
];

const EDGE_CASES: readonly { readonly name: string; readonly pair: readonly [string, string] }[] = [
  { name: "an empty value", pair: ["empty", ""] },
  { name: "a non-ASCII value", pair: ["city", "Zürich 東京 🚀"] },
  { name: "a value with line breaks", pair: ["lines", "a\r\nset-cookie: b\nc"] },
  { name: "a value of 2000 characters", pair: ["long", "v".repeat(2000)] },
  { name: "the key __proto__", pair: ["__proto__", "polluted"] },
  { name: "a non-ASCII key", pair: ["größe", "7"] },
];

export const metadata: readonly ConnectorScenario[] = [
  {
    name: "a message has only the metadata keys that the source declares",
    skipReason: requires(input, (s) => (s.input!.metadataKeys ? undefined : "the source declares no metadata keys")),
    async run(lab) {
      const { metadataKeys = [], originKeys = [] } = lab.subject.input!;
      const { reader, sent } = await lab.begin(lab.messages(1), { positions: true });
      const received = await reader.take(1);
      await reader.commit(received);
      await sent;
      const keys = [...received.messages[0]!.metadata.keys()];
      const undeclared = keys.filter((key) => !matchesKey([...metadataKeys, ...originKeys], key));
      deepEqual(undeclared, [], "check would reject a template that uses these keys");
    },
  },
  {
    name: "metadata arrives with its message",
    skipReason: requires(output, preserves("metadata")),
    async run(lab) {
      const sent = [lab.message(0), lab.message(1).with({ metadata: PLAIN }), lab.message(2)];
      const { received } = await exchange(lab, sent);
      for (const message of received) {
        const found = PLAIN.map(([key]) => [key, message.metadata.get(key)]);
        const expected = lab.numberOf(message) === 1 ? PLAIN : PLAIN.map(([key]) => [key, undefined]);
        deepEqual(found, expected, `the metadata of message ${lab.numberOf(message)}`);
      }
    },
  },
  ...EDGE_CASES.map(
    ({ name, pair }): ConnectorScenario => ({
      name: `metadata with ${name} arrives unchanged or is rejected`,
      skipReason: requires(output, preserves("metadata"), preserves("nonAsciiMetadata")),
      run: (lab) => assertUnchangedOrRejected(lab, pair),
    }),
  ),
];

async function assertUnchangedOrRejected(lab: ConnectorLab, [key, value]: readonly [string, string]): Promise<void> {
  const { outcomes, received } = await exchange(lab, [
    lab.message(0),
    lab.message(1).with({ metadata: [[key, value]] }),
  ]);
  const [, outcome] = outcomes;
  if (outcome!.type === "failed") {
    equal(kindOf(outcome!.error, "retryable"), "permanent", `rejected with ${describeError(outcome!.error)}`);
    return;
  }
  const message = received.find((one) => lab.numberOf(one) === 1);
  ok(message, "the message did not arrive");
  equal(message.metadata.get(key), value);
}
