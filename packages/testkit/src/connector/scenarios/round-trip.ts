import { deepEqual, equal, ok } from "node:assert/strict";
import { describeError, type Message } from "@mqb/core/plugin";
import { isUntrusted } from "../sdk-members.ts";
import { integer, pick, randomFrom } from "../../random.ts";
import { exchange } from "../exchange.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { output } from "../requirements.ts";

type Pair = readonly [key: string, value: string];

const SEED = 25;
const COUNT = 20;

/** The metadata with which the inputs of brokers describe a record. */
const RESTORATION_KEYS = [
  "mqb.kafka.key",
  "mqb.kafka.headers",
  "mqb.mqtt.content_type",
  "mqb.nats.headers",
  "mqb.redis.extra_fields",
  "mqb.sqs.attribute_types",
  "amqp_content_type",
  "amqp_message_id",
];
const HEADER_NAMES = ["Mixed-Case", "mixed-case", "two words", "a:b", "größe", "aws.x", "CC", "Nats-TTL"];
const VALUES = [
  "",
  " padded ",
  "\t",
  "a\r\nx-injected: yes",
  "nul\u0000",
  "Zürich 東京 🚀",
  'a, b; c="d"',
  "%20\\u0041",
];
/** Larger than the headers of most transports. */
const HUGE_VALUE = "v".repeat(70_000);

/** Restoration metadata must come back equal or be omitted with one warning. It never affects the payload. */
export const roundTrip: readonly ConnectorScenario[] = [
  {
    name: "generated restoration metadata and headers come back equal, or the payload arrives without them",
    skipReason: output,
    async run(lab) {
      const random = randomFrom(SEED);
      const keys = foreignKeys(lab);
      const generate = (names: readonly string[]): Pair[] =>
        Array.from({ length: integer(random, 1, 3) }, () => [pick(random, names), pick(random, VALUES)]);
      const added = Array.from({ length: COUNT }, () => new Map([...generate(keys), ...generate(HEADER_NAMES)]));
      const received = await carry(lab, added);
      if (!carriesMetadata(lab)) return assertOneWarning(lab, lab.tested.fixture.reportsOmittedMetadata === true);
      for (const [n, metadata] of added.entries()) {
        const found = [...metadata.keys()].map((key) => [key, received[n]!.metadata.get(key)]);
        deepEqual(found, [...metadata], `the metadata of message ${n}`);
      }
      deepEqual(omissions(lab), []);
    },
  },
  {
    name: "restoration metadata that exceeds a limit is omitted with one warning, and does not cause a rejection",
    skipReason: output,
    async run(lab) {
      const [key] = foreignKeys(lab);
      const metadata = new Map([[key!, HUGE_VALUE]]);
      const values = (await carry(lab, [metadata, metadata])).map((message) => message.metadata.get(key!));
      ok(
        values.every((value) => value === undefined || value === HUGE_VALUE),
        "the metadata was changed",
      );
      assertOneWarning(lab, carriesMetadata(lab) && values.includes(undefined));
    },
  },
];

/** A connector turns its own restoration metadata into a record, so the suite sends that of the other systems. */
function foreignKeys({ tested }: ConnectorLab): string[] {
  const own = tested.plugin.controlMetadata?.map(({ key }) => key) ?? [];
  const isOwn = (key: string): boolean =>
    own.some((name) => (name.endsWith("*") ? key.startsWith(name.slice(0, -1)) : key === name));
  return RESTORATION_KEYS.filter((key) => !isOwn(key));
}

function carriesMetadata({ tested, subject }: ConnectorLab): boolean {
  const { metadata, metadataCase, metadataSpaces, nonAsciiMetadata } = tested.fixture.preserves ?? {};
  return ![metadata, metadataCase, metadataSpaces, nonAsciiMetadata].includes(false) && !isUntrusted(subject.input);
}

/** Sends one message for each set of metadata, and returns them in that order once their payloads are verified. */
async function carry(lab: ConnectorLab, added: readonly ReadonlyMap<string, string>[]): Promise<Message[]> {
  const sent = added.map((metadata, n) => lab.message(n).with({ metadata }));
  const { outcomes, received } = await exchange(lab, sent);
  for (const [n, outcome] of outcomes.entries())
    if (outcome.type === "failed") ok(false, `message ${n} was rejected: ${describeError(outcome.error)}`);
  return sent.map((message, n) => {
    const copy = received.find((one) => lab.numberOf(one) === n);
    ok(copy, `message ${n} did not arrive, or its payload was wrapped`);
    // A fixture with its own payloads has a format that may normalize them.
    if (!lab.tested.fixture.message) equal(copy.text(), message.text(), `the payload of message ${n}`);
    return copy;
  });
}

function omissions(lab: ConnectorLab): string[] {
  return lab.log.at("warn").filter((text) => text.includes("metadata") && text.includes("omit"));
}

function assertOneWarning(lab: ConnectorLab, isRequired: boolean): void {
  const warnings = omissions(lab);
  ok(warnings.length <= 1, `there are several warnings: ${warnings.join("; ")}`);
  if (isRequired) equal(warnings.length, 1, "omitted metadata must be reported");
}
