import { FakeClock, recordingLogger } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { Fence } from "../src/contract/pages.ts";
import { Horizon, lagFences } from "../src/source/horizon.ts";

const never = new AbortController().signal;

/** A fake table with a greatest value and open transactions. */
class Table {
  greatest: string | undefined;
  readonly open = new Set<string>();
  readonly last = async (): Promise<string | undefined> => this.greatest;
  readonly create = async (): Promise<Fence> => {
    const atCreation = [...this.open];
    return async () => {
      const description = atCreation.find((name) => this.open.has(name));
      return description === undefined ? undefined : { description, kind: "writer" };
    };
  };
}

function horizonOf(table: Table, options: { readonly once?: boolean; readonly lagMs?: number } = {}) {
  const [clock, log] = [new FakeClock(), recordingLogger()];
  const fences = options.lagMs === undefined ? table : lagFences(clock, options.lagMs);
  const setup = { pages: table, fences, start: undefined, draining: options.once ?? false, waitMs: 60_000 };
  const horizon = new Horizon({ ...setup, clock, log, target: "t" });
  return { horizon, clock, log };
}

describe("the horizon of open transactions", () => {
  it("is at the greatest value when none is open", async () => {
    const table = new Table();
    const { horizon } = horizonOf(table);
    expect(await horizon.next(never)).toBeUndefined();
    table.greatest = "7";
    expect(await horizon.next(never)).toBe("7");
    table.greatest = "9";
    expect(await horizon.next(never), "it does not advance before markRead").toBe("7");
    horizon.markRead();
    expect(await horizon.next(never)).toBe("9");
    horizon.markRead();
    expect(await horizon.next(never)).toBeUndefined();
    horizon.reopen();
    expect(await horizon.next(never)).toBe("9");
  });

  it("advances to a value once the transactions that were open at its read have ended", async () => {
    const table = new Table();
    const { horizon } = horizonOf(table);
    table.greatest = "7";
    table.open.add("a").add("b");
    expect(await horizon.next(never)).toBeUndefined();
    expect(horizon.isWaiting).toBe(true);
    table.greatest = "9";
    table.open.delete("a");
    table.open.add("c");
    expect(await horizon.next(never)).toBeUndefined();
    table.open.delete("b");
    expect(await horizon.next(never)).toBe("7");
    expect(horizon.isWaiting).toBe(false);
  });

  it("stops at the first value in a drain", async () => {
    const table = new Table();
    const { horizon } = horizonOf(table, { once: true });
    table.greatest = "7";
    expect(await horizon.next(never)).toBe("7");
    horizon.markRead();
    table.greatest = "9";
    expect(await horizon.next(never)).toBeUndefined();
    expect(horizon.isWaiting).toBe(false);
  });

  it("fails a drain only if the same transaction blocks it for the whole wait", async () => {
    const table = new Table();
    const { horizon, clock } = horizonOf(table, { once: true });
    table.greatest = "7";
    table.open.add("first").add("second");
    await horizon.next(never);
    await clock.advance(60_000);
    table.open.delete("first");
    expect(await horizon.next(never)).toBeUndefined();
    await clock.advance(60_000);
    await expect(horizon.next(never)).rejects.toThrow(/waited 60000 ms for second/);
  });

  it("warns once about a long wait", async () => {
    const table = new Table();
    const { horizon, clock, log } = horizonOf(table);
    table.greatest = "7";
    table.open.add("a");
    await horizon.next(never);
    await clock.advance(60_000);
    await horizon.next(never);
    await horizon.next(never);
    expect(log.at("warn")).toHaveLength(1);
  });
});

it("the horizon of a lag advances after the lag has elapsed", async () => {
  const table = new Table();
  const { horizon, clock } = horizonOf(table, { lagMs: 1000 });
  table.greatest = "7";
  expect(await horizon.next(never)).toBeUndefined();
  table.greatest = "9";
  await clock.advance(999);
  expect(await horizon.next(never)).toBeUndefined();
  await clock.advance(1);
  expect(await horizon.next(never)).toBe("7");
});
