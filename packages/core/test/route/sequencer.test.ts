import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it, vi } from "vitest";
import { Sequencer } from "../../src/util/async.ts";

it("admits numbers in order regardless of arrival order", async () => {
  const sequencer = new Sequencer();
  const passed: number[] = [];
  const task = async (number: number): Promise<void> => {
    const admission = sequencer.enter(number);
    if (admission) await admission;
    passed.push(number);
    sequencer.leave(number);
  };
  await Promise.all([3, 1, 0, 2, 4].map(task));
  expect(passed).toEqual([0, 1, 2, 3, 4]);
});

it("creates no promise for the current number", () => {
  const sequencer = new Sequencer();
  expect(sequencer.enter(0)).toBeUndefined();
  expect(sequencer.enter(1)).toBeInstanceOf(Promise);
});

it("lets a task leave without waiting, and admits a later one only when all earlier ones have left", async () => {
  const sequencer = new Sequencer();
  const admit = vi.fn();
  const admission = sequencer.enter(2)?.then(admit);

  sequencer.leave(1);
  await nextTurn();
  expect(admit).not.toHaveBeenCalled();

  sequencer.leave(0);
  await admission;
  expect(admit).toHaveBeenCalledOnce();
});
