import { DecodeError } from "@mqb/cdc";
import { randomFrom } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { Feed, pgoutput, recorded } from "./feed.ts";

/** Returns the decoding error, if any. Any other error fails the test. */
async function decodeErrorOf(work: () => Promise<unknown>): Promise<string | undefined> {
  try {
    await work();
    return undefined;
  } catch (error) {
    expect(error).toBeInstanceOf(DecodeError);
    return (error as Error).message;
  }
}

describe("a malformed stream", () => {
  it.each([
    ["an unknown message", Buffer.from("X")],
    ["no message", Buffer.alloc(0)],
    ["a change outside a transaction", pgoutput.insert(1, ["1"])],
    ["a commit without its transaction", pgoutput.commit(10)],
    ["end of a stream segment without a start", Buffer.from("E")],
  ])("fails: %s", async (_, message) => {
    expect(await decodeErrorOf(() => new Feed().message(message))).toBeDefined();
  });

  it.each([
    ["a table that was not described", pgoutput.insert(9, ["1"])],
    ["other columns than its table", pgoutput.insert(1, ["1", "2"])],
    ["malformed integer", pgoutput.insert(1, ["1x"])],
    ["nested transaction", pgoutput.begin()],
  ])("fails inside a transaction: %s", async (_, message) => {
    const feed = new Feed();
    await feed.message(pgoutput.begin());
    await feed.message(pgoutput.relation(1, [["id", 23, true]]));
    expect(await decodeErrorOf(() => feed.message(message))).toBeDefined();
  });

  it("fails at any truncated message", async () => {
    const columns = [["id", 23, true]] as const;
    for (const whole of [
      pgoutput.insert(1, ["1"]),
      pgoutput.update(1, ["1"], ["K", ["1"]]),
      pgoutput.relation(1, columns),
      pgoutput.commit(10),
    ]) {
      for (let end = 1; end < whole.length; end++) {
        const feed = new Feed();
        await feed.message(pgoutput.begin());
        await feed.message(pgoutput.relation(1, columns));
        expect(await decodeErrorOf(() => feed.message(whole, 0, end)), `${whole[0]} up to ${end}`).toBeDefined();
      }
    }
  });

  it("never hangs on corrupted bytes", async () => {
    const random = randomFrom(7);
    const whole = [recorded("changes"), recorded("pieces").subarray(0, 12_000)];
    let faults = 0;
    for (let round = 0; round < 60; round++) {
      const bytes = Buffer.from(whole[round % 2]!);
      for (let n = 0; n < 3; n++) bytes[Math.floor(random() * bytes.length)] = Math.floor(random() * 256);
      const feed = new Feed();
      if ((await decodeErrorOf(() => feed.push(bytes))) !== undefined) faults++;
      await feed.spools.close();
    }
    expect(faults).toBeGreaterThan(8);
  });
});
