import type { Logger, SourcePartition, SourcePosition } from "@mqb/core/plugin";
import { expect, it, vi } from "vitest";
import { StepCoverage } from "../src/position/step-coverage.ts";

type Partition = { -readonly [Key in keyof SourcePartition]: SourcePartition[Key] };

const assign = (fields: Partial<Partition> = {}): Partition => ({ id: "p", settled: undefined, ...fields });
const at = (partition: Partition, ...offsets: number[]): SourcePosition[] =>
  offsets.map((offset) => ({ partition, offset: BigInt(offset), time: partition.latestTime }));

function step(stored = new Map<string, string>()) {
  const warn = vi.fn();
  const coverage = new StepCoverage({ warn } as unknown as Logger);

  /** Returns the indices of the new messages. Without positions, it stores the final prefixes. */
  async function run(positions?: (SourcePosition | undefined)[], { rejects = [] as number[], commits = true } = {}) {
    const batch = positions
      ? coverage.of({ length: positions.length, positions: (index) => positions[index] })
      : coverage.atClose();
    const checked = await batch.check(batch.ids.map((id) => stored.get(id)));
    const texts = checked.texts((index) => !rejects.includes(index));
    for (const [i, text] of texts.entries()) if (commits && text !== undefined) stored.set(batch.ids[i]!, text);
    return [...(positions ?? []).keys()].filter((index) => !checked.covered?.[index]);
  }
  return { run, stored, warn };
}

it("skips what was stored, by partition, and nothing that was rolled back", async () => {
  const { run, stored } = step();
  const [p, q] = [assign(), assign({ id: "q" })];
  expect(await run([...at(q, 0), ...at(p, 0, 1)], { commits: false })).toEqual([0, 1, 2]);
  expect(await run([...at(q, 0), ...at(p, 0, 1)])).toEqual([0, 1, 2]);
  expect(await step(stored).run([...at(assign(), 1, 2), ...at(q, 0, 1)])).toEqual([1, 3]);
});

it("covers a rejected message only when the source has acked it", async () => {
  const { run } = step();
  const p = assign();
  await run(at(p, 0, 1, 2), { rejects: [1] });
  expect(await run(at(p, 0, 1, 2), { rejects: [1] })).toEqual([1]);
  p.settled = { from: 0n, to: 3n };
  await run(at(p, 3));
  expect(await run(at(p, 0, 1, 2, 3))).toEqual([]);
});

it("applies a message once if a batch has it twice, and tells the parts of one apart", async () => {
  const p = assign();
  const part = { partition: p, offset: 1n, part: { split: "s", index: 1 } };
  expect(await step().run([...at(assign(), 0, 1), ...at(p, 1), part, part, ...at(p, 2)])).toEqual([0, 1, 3, 5]);
});

it("never skips or stores a message without a lasting position", async () => {
  const { run, stored } = step();
  const positions = [undefined, ...at(assign({ isTransient: true }), 0)];
  await run(positions);
  expect(await run(positions)).toEqual([0, 1]);
  expect(stored.size).toBe(0);
});

it.each<[string, Partial<Partition>]>([
  ["has a new id", { streamId: "b" }],
  ["has been moved back", { compare: async ({ end }) => (end > 2n ? "reset" : "same") }],
  ["ends before the stored position", { compare: async ({ end }) => (end > 2n ? "replaced" : "same") }],
  ["has newer messages at stored offsets", { latestTime: 2 }],
])("starts again, once, with a stream that %s", async (evidence, change) => {
  const { run, warn } = step();
  await run(at(assign({ streamId: "a", latestTime: 1 }), 0, 1, 2, 3));
  const p = assign({ streamId: "a", latestTime: 1, ...change });
  expect(await run(at(p, 0, 1), { commits: false })).toEqual([0, 1]);
  expect(await run(at(p, 0, 1))).toEqual([0, 1]);
  expect(await run(at(p, 0, 1, 2, 3))).toEqual([2, 3]);
  expect(await run(at(p, 3))).toEqual([]);
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining(evidence));
});

it("stores the final prefix at close, but not over that of a later stream", async () => {
  const { run, stored } = step();
  const p = assign({ streamId: "a" });
  await run(at(p, 0));
  p.settled = { from: 0n, to: 2n };
  await run();
  expect(await step(stored).run(at(p, 0, 1))).toEqual([]);

  await step(stored).run(at(assign({ streamId: "b" }), 0));
  const later = stored.get("p");
  await run();
  expect(stored.get("p")).toBe(later);
});
