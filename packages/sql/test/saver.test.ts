import { MqbError } from "@mqb/core/plugin";
import { FakeClock, isPending, recordingLogger, turns } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { Positions } from "../src/checkpoint/checkpoint-table.ts";
import { Saver } from "../src/source/saver.ts";

/** A saver whose place fails as long as it is told to, and what it has stored. */
function failing(error = new Error("the server is away")) {
  const [clock, log] = [new FakeClock(), recordingLogger()];
  const written: string[] = [];
  const place = { isBroken: true };
  const positions = {
    write: async (_key: string, value: string) => {
      if (place.isBroken) throw error;
      written.push(value);
    },
    close: async () => {},
  } as unknown as Positions;
  const stored = { place: { key: "k", source: "the table" }, positions } as never;
  const saver = new Saver({ kind: "int", acked: undefined, session: new Map(), stored, clock, log });
  const step = async (ms: number): Promise<void> => {
    await clock.advance(ms);
    await turns();
  };
  return { saver, log, written, place, step };
}

describe("a position that cannot be stored", () => {
  it("is tried again, and acked rows wait for it: a kill would have all of them come again", async () => {
    const { saver, log, written, place, step } = failing();
    const [first, second] = [saver.save("1"), saver.save("2")];
    for (let tries = 0; tries < 8; tries++) await step(250);
    expect(await isPending(Promise.race([first, second]))).toBe(true);
    place.isBroken = false;
    await step(250);
    await Promise.all([first, second]);
    expect(written).toHaveLength(2);
    for (const one of written) expect(one).toContain("2");
    expect(saver.saved).toBe("2");
    expect(log.entries).toEqual([]);
  });

  it("is said after ten seconds, and the next ones wait no more until one is stored", async () => {
    const { saver, log, place, step } = failing();
    const saved = saver.save("1");
    for (let tries = 0; tries < 41; tries++) await step(250);
    await saved;
    await saver.save("2");
    expect(log.entries).toHaveLength(2);
    place.isBroken = false;
    await saver.save("3");
    place.isBroken = true;
    expect(await isPending(saver.save("4"))).toBe(true);
  });

  it.each(["permanent", "config"] as const)("is said at once where waiting mends nothing: %s", async (kind) => {
    const { saver, log } = failing(new MqbError("MQB_TEST_DENIED", kind, "permission denied"));
    expect(await isPending(saver.save("1"))).toBe(false);
    expect(log.entries).toHaveLength(1);
  });

  it("is given up when the source is closed", async () => {
    const { saver, log, step } = failing();
    const saved = saver.save("1");
    await step(250);
    await saver.close();
    await saved;
    expect(log.entries).toHaveLength(1);
  });
});
