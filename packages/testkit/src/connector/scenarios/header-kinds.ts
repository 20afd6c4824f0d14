import { deepEqual, equal, ok } from "node:assert/strict";
import { codeOf, describeError, kindOf, type Message } from "@mqb/core/plugin";
import { exchange } from "../exchange.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { holds, output, unless } from "../skip-reasons.ts";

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
export const headerKinds: readonly ConnectorScenario[] = [
  {
    name: "unusual metadata names are preserved, omitted or rejected, but never altered",
    skipReason: unless(output, holds("metadata")),
    run: (lab) =>
      carries(
        lab,
        NAMES.map((name, i): Pair => [name, `value ${i}`]),
      ),
  },
  {
    name: "unusual metadata values are preserved, omitted or rejected, but never altered",
    skipReason: unless(output, holds("metadata")),
    run: (lab) =>
      carries(
        lab,
        VALUES.map((value, i): Pair => [`kind-${i}`, value]),
      ),
  },
];

async function carries(lab: ConnectorLab, pairs: readonly Pair[]): Promise<void> {
  const sent = pairs.map((pair, n) => lab.message(n).with({ metadata: [["neighbour", `of ${n}`], pair] }));
  const { outcomes, received } = await exchange(lab, sent);
  const arrived = new Map(received.map((message) => [lab.number(message), message]));
  for (const [n, pair] of pairs.entries()) {
    const what = `the metadata ${JSON.stringify(pair).slice(0, 60)}`;
    const outcome = outcomes[n]!;
    if (outcome.type === "failed") {
      equal(
        kindOf(outcome.error, "retryable"),
        "permanent",
        `${what} is rejected with ${describeError(outcome.error)}`,
      );
      ok(codeOf(outcome.error), `${what} is rejected without a code`);
      continue;
    }
    const message = arrived.get(n);
    ok(message, `the message with ${what} was accepted and did not arrive`);
    unharmed(lab, message, n, pair, what);
  }
}

function unharmed(lab: ConnectorLab, message: Message, n: number, [key, value]: Pair, what: string): void {
  const { metadataCase, metadataSpaces } = lab.tested.fixture.preserves ?? {};
  const name = metadataCase === false ? key.toLowerCase() : key;
  // Encoders replace a lone surrogate with U+FFFD, which is acceptable.
  const text = Buffer.from(value).toString();
  const expected = metadataSpaces === false ? text.trim() : text;
  const found = message.metadata.get(name);
  equal(message.metadata.get("neighbour"), `of ${n}`, `${what} has harmed its neighbour`);
  // The protocol may set its own header of the same name.
  if (found !== undefined && !PROTOCOL_HEADERS.has(key))
    equal(found === value ? text : found, expected, `${what} was changed`);
  const others = [...message.metadata].filter(
    ([one, text]) => one !== name && (one === "x-injected" || text === value),
  );
  if (value.length > 0) deepEqual(others, [], `${what} became something else`);
}

const PROTOCOL_HEADERS: ReadonlySet<string> = new Set(["content-length", "transfer-encoding", "host"]);
