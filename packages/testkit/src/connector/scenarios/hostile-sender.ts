import { deepEqual, equal, ok } from "node:assert/strict";
import { batchOf, type Message } from "@mqb/core/plugin";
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

/** Metadata is data. Without a setting that enables it, no control key deletes, redirects, wraps or discards a message. */
export const hostileSender: readonly ConnectorScenario[] = [
  {
    name: "hostile sender: no control key makes the sink delete, redirect, wrap or discard a message",
    skipReason: requires(output, (s) => s.output!.requiresPositions && "the sink requires source positions"),
    async run(lab) {
      // Inputs remove `mqb.src.*`, as the next scenario verifies.
      const hostile = hostileMetadata(lab).filter((set) => ![...set.keys()].some(isPosition));
      // Each set is sent twice, because some keys make a server discard a repetition.
      const sets = [...new Array<Metadata>(BYSTANDERS).fill(new Map()), ...hostile, ...hostile];
      const sent = sets.map((metadata, n) => lab.message(n).with({ metadata }));
      const interpretsChanges = lab.tested.plugin.controlMetadata?.some(({ key }) => key === OPERATION) === true;
      const expected = sent.filter(({ metadata }) => !interpretsChanges || !metadata.has(OPERATION));
      const source = new ScriptedConsumer();
      source.push(batchOf(sent.slice(0, BYSTANDERS))).push(batchOf(sent.slice(BYSTANDERS)));
      source.pushEnd();
      const received = await receiveDuring(lab, expected, async () => {
        const route = lab.routes.into(source, { exit_on_empty: true });
        await route.start();
        const { outcome, error, accounting, drops } = await lab.withTimeout(route.done, "the end of the route");
        deepEqual({ outcome, error }, { outcome: "completed", error: undefined });
        const unexpected = drops.filter(({ code }) => code !== "MQB_CHANGE_NOT_ENABLED");
        deepEqual(unexpected, [], "a control key caused a rejection");
        equal(accounting.deduplicated, 0, "a control key made the server discard a message");
        equal(accounting.delivered + accounting.replied + accounting.dropped, sent.length);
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
      if (fixture.ephemeral) await reader.open();
      const sending = fixture.sendAsClient!(lab.target, sent);
      if (!fixture.ephemeral) await lab.withTimeout(sending, "sending");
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
      const { untrusted, changes } = lab.subject.input!;
      const isForbidden = (key: string): boolean =>
        isPosition(key) || (changes && key.startsWith("mqb.change.")) || (untrusted === true && key.startsWith("mqb."));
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
