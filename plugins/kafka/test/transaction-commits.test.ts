import { systemClock } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import { Partition } from "../src/source/partition.ts";
import { TransactionCommits } from "../src/source/transaction-commits.ts";

/** Commits the settled offsets, and calls `duringCommit` once before finishing. */
function commitsWith(duringCommit: () => void, fails = false) {
  const partitions: Partition[] = [];
  let calls = 0;
  const commitPositions = async (): Promise<void> => {
    calls += 1;
    const settled = partitions.map((partition) => [partition, partition.settled] as const);
    await new Promise((resolve) => setImmediate(resolve));
    if (calls === 1) duringCommit();
    if (fails) throw new Error("not now");
    for (const [partition, offset] of settled) partition.committed = offset;
  };
  const link = { source: undefined, sink: { commitPositions } };
  const commits = new TransactionCommits({ link, clock: systemClock, failed: () => {} });
  const settle = (number: number): Partition => {
    const partition = partitions[number] ?? (partitions[number] = new Partition("t", number, 0));
    partition.settled += 1;
    commits.add(partition);
    return partition;
  };
  return { commits, settle, calls: () => calls };
}

it("a flush also commits offsets that are settled during it", async () => {
  const { commits, settle } = commitsWith(() => settle(1));
  const first = settle(0);
  await commits.flush(2000);
  expect(commits.pending()).toEqual([]);
  expect(first.committed).toBe(1);
});

it("a flush has a timeout and backs off between attempts", async () => {
  const { commits, settle, calls } = commitsWith(() => {}, true);
  settle(0);
  await commits.flush(300);
  commits.hold();
  expect(commits.pending()).toHaveLength(1);
  expect(calls()).toBeLessThan(5);
});
