import { expect, it } from "vitest";
import { ACCEPTED, failed, type Message, MqbError, sleep } from "../../src/index.ts";
import { harness } from "../fakes/harness.ts";
import { FakePartition, PARTITION } from "../fakes/partition.ts";
import { sink } from "../fakes/plugin.ts";
import { FakePublisher } from "../fakes/publisher.ts";
import { Random } from "../fakes/random.ts";

const LENGTH = 60;
const KEYS = 4;

const offsetOf = (message: Message) => Number(message.text());

it.each(Array.from({ length: 150 }, (_, seed) => seed))(
  "a generated route keeps its order and its work (seed %i)",
  async (seed) => {
    const generator = new Random(seed);
    const random = () => generator.next();
    const pick = <T>(...values: T[]): T => values[Math.floor(random() * values.length)]!;
    const mode = pick("no handler", "plain", "concurrent", "keyed", "keyed batch");
    const [isKeyedSink, ordered, isSlowSink, hasDeadLetter] = [1, 2, 3, 4].map(() => pick(true, false));
    const disruption = pick(undefined, "release" as const, "lose" as const, "connection" as const);
    const poison = hasDeadLetter ? 17 : undefined;
    // The results for offset 7 are 7, 7.25 and 7.5.
    const fractions = mode === "no handler" ? [0] : pick([0], [0, 0.25, 0.5]);
    const resultsOf = (offset: number) => fractions.map((fraction) => offset + fraction);

    const partition = new FakePartition(LENGTH);
    const dead = new FakePublisher();
    const handled: number[] = [];
    const written: number[] = [];

    async function handle(messages: readonly Message[]): Promise<readonly Message[][]> {
      await sleep(h.clock, pick(1, 30, 400));
      if (random() < 0.1) throw new Error("busy");
      handled.push(...messages.map(offsetOf));
      return messages.map((message) =>
        resultsOf(offsetOf(message)).map((value) => message.with({ payload: `${value}` })),
      );
    }
    const publisher: FakePublisher = new FakePublisher(async (batch, _, signal) => {
      await sleep(h.clock, pick(1, 50), signal);
      signal.throwIfAborted();
      if (random() < 0.1)
        throw pick(new Error("locked"), new MqbError("X", "retryable", "503", { outage: "overloaded" }));
      if (disruption === "connection" && random() < 0.05) throw new MqbError("X", "connection", "down");
      return [...batch].map(offsetOf).map((offset) => {
        if (offset === poison || random() < 0.05) return failed(new Error("500"));
        written.push(offset);
        return ACCEPTED;
      });
    });

    const handler = async (message: Message) => (await handle([message]))[0];
    const keyed = { handlerConcurrency: 3, handlerKey: (message: Message) => offsetOf(message) % KEYS };
    const h = harness({
      consumer: (context) => partition.open(context),
      publisher(context) {
        if (isSlowSink) context.slowStep(1);
        return publisher;
      },
      endpoints: { dead: sink(() => dead) },
      input: PARTITION,
      output: { ordered: ordered === true, keepsOrder: isKeyedSink ? "replaces rows" : undefined },
      route: { concurrency: pick(1, 3), batch_size: pick(1, 7, 512), dead_letter: hasDeadLetter ? { dead: {} } : null },
      run: {
        "no handler": {},
        plain: { handler },
        concurrent: { handler, handlerConcurrency: 3 },
        keyed: { handler, ...keyed },
        "keyed batch": { handler: { batch: handle }, ...keyed },
      }[mode],
    });

    await h.route.start();
    for (let round = 0; round < 1000 && partition.committed < LENGTH; round++) {
      await h.clock.advance(700);
      const isSettled = (offset: number) => written.includes(offset) || dead.texts.includes(String(offset));
      expect(
        Array.from({ length: partition.committed }, (_, offset) => resultsOf(offset).every(isSettled)),
      ).not.toContain(false);
      if (round > 3 || (disruption !== "release" && disruption !== "lose")) continue;

      partition.revoke(disruption);
      await h.clock.advance(5000);
      expect(partition.uncommittedDeliveries).toBe(0);
      partition.resume();
    }
    const { accounting } = await h.clock.run(h.route.stop());

    expect([partition.committed, accounting.inFlight, accounting.dropped]).toEqual([LENGTH, 0, 0]);
    expect([...new Set(dead.texts)]).toEqual(hasDeadLetter ? [String(poison)] : []);
    if (ordered) expect(publisher.mostRunning).toBe(1);
    if (!disruption) expect(handled).toHaveLength(mode === "no handler" ? 0 : LENGTH);

    if (isKeyedSink || mode.startsWith("keyed")) {
      const lastWrites = written.filter((offset, at) => written.lastIndexOf(offset) === at);
      for (let key = 0; key < KEYS; key++) {
        const versions = lastWrites.filter((offset) => Math.floor(offset) % KEYS === key);
        expect(versions).toEqual(versions.toSorted((a, b) => a - b));
      }
    } else if (fractions.length === 1 || !disruption) expect(written).toHaveLength(new Set(written).size);
  },
);
