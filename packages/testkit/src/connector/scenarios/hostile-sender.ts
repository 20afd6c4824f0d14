import { deepEqual, equal, match, ok } from "node:assert/strict";
import type { RouteResult } from "@mqb/core";
import { batchOf, describeError, type Message } from "@mqb/core/plugin";
import { isUntrusted } from "../sdk-members.ts";
import { ScriptedConsumer } from "../../fakes/scripted-consumer.ts";
import { CONTROL_KEYS } from "../control-keys.ts";
import { receiveDuring } from "../exchange.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { input, output, requires } from "../requirements.ts";

type Metadata = ReadonlyMap<string, string>;

const SOURCE_PREFIX = "mqb.src.";
const FORGED_POSITION = "mqb.src.forged";
const OPERATION = "mqb.change.operation";
/** Ordinary messages that are written first, and that must still be there afterwards. */
const BYSTANDERS = 3;
/** The number of distinct change events: truncate, update and delete. */
const EVENTS = 3;

/** Metadata is data. Without a setting that enables it, no control key deletes, redirects, wraps or discards a message. */
export const hostileSender: readonly ConnectorScenario[] = [
  {
    name: "hostile sender: no control key makes the sink delete, redirect, wrap or discard a message",
    skipReason: requires(output, (s) =>
      s.output!.requiresPositions ? "the sink requires source positions" : undefined,
    ),
    async run(lab) {
      // Inputs remove `mqb.src.*`, as the next scenario verifies.
      const hostile = hostileMetadata(lab).filter((set) => ![...set.keys()].some(isPosition));
      // Each set is sent twice, because some keys make a server discard a repetition.
      const sets = [...new Array<Metadata>(BYSTANDERS).fill(new Map()), ...hostile, ...hostile];
      const sent = sets.map((metadata, n) => lab.message(n).with({ metadata }));
      const interpretsChanges = lab.tested.plugin.controlMetadata?.some(({ key }) => key === OPERATION) === true;
      const isRefused = ({ metadata }: Message): boolean => interpretsChanges && metadata.has(OPERATION);
      const expected = sent.filter((message) => !isRefused(message));
      const received = await receiveDuring(lab, expected, async () => {
        const { outcome, error, accounting, drops } = await write(lab, expected);
        deepEqual({ outcome, error, drops }, { outcome: "completed", error: undefined, drops: [] });
        equal(accounting.deduplicated, 0, "a control key made the server discard a message");
        for (const event of sent.filter(isRefused).slice(0, EVENTS)) {
          const result = await write(lab, [event]);
          if (result.outcome === "failed") match(describeError(result.error), /apply_changes/);
        }
      });
      assertPayloads(lab, sent, received);
    },
  },
  {
    name: "hostile sender: the source delivers each message and accepts no position or order from its sender",
    skipReason: requires(input, (s) => (s.fixture.sendAsClient ? undefined : "the fixture does not set sendAsClient")),
    async run(lab) {
      const sent = hostileMetadata(lab).map((metadata, n) => lab.message(n).with({ metadata }));
      const { fixture } = lab.tested;
      const reader = lab.reader();
      const listens = fixture.ephemeral || fixture.listenAddress;
      if (listens) await reader.open();
      const sending = fixture.sendAsClient!(lab.target, sent);
      if (!listens) await lab.withTimeout(sending, "sending");
      const received: Message[] = [];
      const reading = async (): Promise<void> => {
        while (lab.missing(sent, received).length > 0) {
          const delivery = await reader.take(1);
          received.push(...delivery.messages.map((message) => message.detach()));
          await reader.commit(delivery);
        }
      };
      await Promise.all([reading(), lab.withTimeout(sending, "sending")]);
      assertPayloads(lab, sent, received);
      const { changes } = lab.subject.input!;
      const untrusted = isUntrusted(lab.subject.input);
      const isForbidden = (key: string): boolean =>
        isPosition(key) || (changes && key.startsWith("mqb.change.")) || (untrusted && key.startsWith("mqb."));
      for (const message of received) {
        ok(!message.metadata.has(FORGED_POSITION), `the source accepted ${FORGED_POSITION}`);
        for (const [key, value] of sent[lab.numberOf(message)]!.metadata) {
          if (key !== "mqb.id" && isForbidden(key))
            ok(message.metadata.get(key) !== value, `the source accepted ${key}`);
        }
      }
    },
  },
];

/** Writes through a route, because that is where metadata is marked as the sender's. */
async function write(lab: ConnectorLab, messages: readonly Message[]): Promise<RouteResult> {
  const route = lab.routes.into(new ScriptedConsumer().push(batchOf(messages)).pushEnd(), { exit_on_empty: true });
  await route.start();
  return await lab.withTimeout(route.done, "the end of the route");
}

function isPosition(key: string): boolean {
  return key.startsWith(SOURCE_PREFIX);
}

/** One set for each control key of any plugin, and complete change events. Omits the keys that the fixture enables. */
function hostileMetadata({ tested }: ConnectorLab): Metadata[] {
  const own = tested.plugin.controlMetadata?.map(({ key, hostileValue }) => [key, hostileValue] as const) ?? [];
  const pairs = new Map([...CONTROL_KEYS, ...own].map((pair) => [JSON.stringify(pair), pair]));
  const single = [...pairs.values()].map(([key, value]) => ({ [key.replace(/\*$/, "hostile")]: value }));
  const events = ["update", "delete"].map((operation) => ({ [OPERATION]: operation, "mqb.change.key": '{"id":1}' }));
  const enabled = tested.fixture.enabledControlKeys ?? [];
  return [...single, ...events, { [FORGED_POSITION]: "true" }]
    .filter((set) => !Object.keys(set).some((key) => enabled.includes(key)))
    .map((set) => new Map(Object.entries(set)));
}

function assertPayloads(lab: ConnectorLab, sent: readonly Message[], received: readonly Message[]): void {
  for (const message of received) {
    const original = sent[lab.numberOf(message)];
    ok(original, `an unknown or wrapped payload arrived: ${message.text().slice(0, 200)}`);
    // A fixture with its own payloads has a format that may normalize them.
    if (!lab.tested.fixture.message) equal(message.text(), original.text());
  }
}
