import { expect, it } from "vitest";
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

it("rejects a release out of order", () => {
  expect(() => new Sequencer().leave(1)).toThrow("1 was released while 0 is current");
});
