import { deepEqual, equal, ok } from "node:assert/strict";
import { codeOf, describeError, kindOf, type Message } from "@mqb/core/plugin";
import { exchange } from "../exchange.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { output, preserves, requires } from "../requirements.ts";

type Pair = readonly [key: string, value: string];

const NAMES: readonly string[] = [
  "Upper-Case",
  "two words",
  "with:colon",
  "with=equals",
  "line\r\nx-injected",
  "nul\u0000",
  "tab\tinside",
  "größe-日本",
  "",
  "constructor",
  "content-length",
  "transfer-encoding",
  "host",
  `long-${"k".repeat(300)}`,
];

const VALUES: readonly string[] = [
  "",
  "  spaces at both ends  ",
  "tab\tinside",
  "nul\u0000inside",
  "line\r\nx-injected: yes",
  "\r\n\r\nbody",
  "caf\u00e9",
  "日本 🚀 e\u0301",
  "half of a pair \ud83d",
  'a, b; c="d"',
  "true",
  "-0",
  "12345678901234567890",
  `long ${"v".repeat(8000)}`,
];

/**
 * Each unusual header must arrive unchanged, be omitted, or cause its message to be rejected. It must not turn into or
 * corrupt another header.
 */
export const unusualMetadata: readonly ConnectorScenario[] = [
  {
    name: "unusual metadata names are preserved, omitted or rejected, but never altered",
    skipReason: requires(output, preserves("metadata")),
    run: (lab) =>
      assertRoundTrip(
        lab,
        NAMES.map((name, i): Pair => [name, `value ${i}`]),
      ),
  },
  {
    name: "unusual metadata values are preserved, omitted or rejected, but never altered",
    skipReason: requires(output, preserves("metadata")),
    run: (lab) =>
      assertRoundTrip(
        lab,
        VALUES.map((value, i): Pair => [`kind-${i}`, value]),
      ),
  },
];

async function assertRoundTrip(lab: ConnectorLab, pairs: readonly Pair[]): Promise<void> {
  const sent = pairs.map((pair, n) => lab.message(n).with({ metadata: [["neighbor", `of ${n}`], pair] }));
  const { outcomes, received } = await exchange(lab, sent);
  const arrived = new Map(received.map((message) => [lab.numberOf(message), message]));
  for (const [n, pair] of pairs.entries()) {
    const label = `the metadata ${JSON.stringify(pair).slice(0, 60)}`;
    const outcome = outcomes[n]!;
    if (outcome.type === "failed") {
      equal(
        kindOf(outcome.error, "retryable"),
        "permanent",
        `${label} is rejected with ${describeError(outcome.error)}`,
      );
      ok(codeOf(outcome.error), `${label} is rejected without a code`);
      continue;
    }
    const message = arrived.get(n);
    ok(message, `the message with ${label} was accepted and did not arrive`);
    assertIntact(lab, message, n, pair, label);
  }
}

function assertIntact(lab: ConnectorLab, message: Message, n: number, [key, value]: Pair, label: string): void {
  const { metadataCase, metadataSpaces } = lab.tested.fixture.preserves ?? {};
  const name = metadataCase === false ? key.toLowerCase() : key;
  // Encoders replace a lone surrogate with U+FFFD, which is acceptable.
  const text = Buffer.from(value).toString();
  const expected = metadataSpaces === false ? text.trim() : text;
  const found = message.metadata.get(name);
  equal(message.metadata.get("neighbor"), `of ${n}`, `${label} corrupted another entry`);
  // The protocol may set its own header of the same name.
  if (found !== undefined && !PROTOCOL_HEADERS.has(key))
    equal(found === value ? text : found, expected, `${label} was changed`);
  const others = [...message.metadata].filter(
    ([one, text]) => one !== name && (one === "x-injected" || text === value),
  );
  if (value.length > 0) deepEqual(others, [], `${label} turned into another entry`);
}

const PROTOCOL_HEADERS: ReadonlySet<string> = new Set(["content-length", "transfer-encoding", "host"]);
