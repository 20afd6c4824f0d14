import { ACCEPTED, batchOf, defineMiddleware, type MessageBatch, type Publisher } from "@mqb/core/plugin";
import { ANY_CONFIG, fakePlugin } from "@mqb/testkit";
import { expect, it } from "vitest";
import type { Pipeline } from "./pipeline.ts";
import { runPipeline } from "./run.ts";

/** Set MQB_PIPELINES=10000 for a longer run. */
const COUNT = Number(process.env["MQB_PIPELINES"] || 90);
const PER_TEST = 30;
/** The machine may be busy; thirty pipelines take about a second. */
const TIMEOUT_MS = 120_000;

it.each(Array.from({ length: COUNT / PER_TEST }, (_, part) => part * PER_TEST))(
  "explains the outcome of every message of random pipelines, from seed %i on",
  async (from) => {
    for (let seed = from; seed < from + PER_TEST; seed++) {
      const { pipeline, problems } = await runPipeline(seed);
      expect(problems, `seed ${seed}: ${JSON.stringify(pipeline)}`).toEqual([]);
    }
  },
  TIMEOUT_MS,
);

it.each([
  ["a handler with a key above a sink that continues after a failure", 240],
  ["a retry below a handler with a key", 251],
  ["a fanout after a lost commit", 296],
])("keeps the order of each key with %s", async (_, seed) => {
  expect((await runPipeline(seed)).problems).toEqual([]);
});

it("delivers the message of a lookup that completes after deduplication has closed", async () => {
  expect((await runPipeline(434)).problems).toEqual([]);
});

type Send = (inner: Publisher, batch: MessageBatch, signal: AbortSignal) => ReturnType<Publisher["send"]>;

/** Reports the first message of a batch as accepted, but sends only the others. */
const losing: Send = async (inner, batch, signal) => {
  const rest = Uint32Array.from({ length: batch.length - 1 }, (_, index) => index + 1);
  const outcomes = await inner.send(batch.select(rest), signal);
  return outcomes && [ACCEPTED, ...outcomes];
};

const repeating: Send = async (inner, batch, signal) => {
  await inner.send(batch, signal);
  return inner.send(batch, signal);
};

const reversing: Send = async (inner, batch, signal) => {
  const outcomes = await inner.send(batchOf([...batch].reverse()), signal);
  return outcomes?.toReversed();
};

/** An ordered route whose only defect is the `faulty` middleware. Random failures would make the result depend on timing. */
const DETERMINISTIC: Partial<Pipeline> = {
  input: [],
  output: [{ faulty: {} }],
  wire: { out: [], in: [] },
  shape: "plain",
  handler: "none",
  splits: false,
  keyed: true,
  concurrency: 1,
  batchSize: 16,
  messages: 60,
  filters: false,
  deduplicates: false,
  deadLetters: "none",
  hasStuck: false,
  faults: { busy: 0, disconnect: 0, lostCommit: 0, brokenRead: 0 },
  kills: 0,
};

it.each([
  ["reorders messages", reversing, "ends at an old version"],
  ["loses messages", losing, "was acknowledged and is nowhere"],
  ["sends messages twice", repeating, "came 2 times, not 1"],
])(
  "notices a middleware that %s",
  async (_, send, complaint) => {
    const definition = defineMiddleware({
      description: "A fault.",
      schema: ANY_CONFIG,
      output: (inner) => ({ send: (batch, signal) => send(inner, batch, signal), close: () => inner.close() }),
    });
    const plugins = [fakePlugin({}, { middlewares: { faulty: definition } })];

    const { problems } = await runPipeline(0, { overrides: DETERMINISTIC, plugins });
    expect(problems.join("; ")).toContain(complaint);
  },
  TIMEOUT_MS,
);
