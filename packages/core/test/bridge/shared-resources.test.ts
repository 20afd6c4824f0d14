import { describe, expect, it } from "vitest";
import { SharedResources } from "../../src/route/open/shared.ts";
import { FakeClock } from "../fakes/clock.ts";
import { deferred } from "../fakes/deferred.ts";
import { settled } from "../fakes/until.ts";

function factory() {
  const events: string[] = [];
  let created = 0;
  return {
    events,
    make: async () => {
      created += 1;
      events.push(`make ${created}`);
      return created;
    },
    dispose: async (value: number) => void events.push(`dispose ${value}`),
  };
}

describe("a shared resource", () => {
  it("is created once for concurrent callers and disposed of with its last holder", async () => {
    const shared = new SharedResources(new FakeClock());
    const { events, make, dispose } = factory();
    const [a, b] = await Promise.all([shared.acquire("k", make, dispose), shared.acquire("k", make, dispose)]);
    expect([a.value, b.value]).toEqual([1, 1]);
    await a.release();
    await a.release();
    expect(events).toEqual(["make 1"]);
    expect(shared.keys()).toEqual(["k"]);
    await b.release();
    expect(events).toEqual(["make 1", "dispose 1"]);
    expect(shared.keys()).toEqual([]);
  });

  it("is created again for another key or after disposal", async () => {
    const shared = new SharedResources(new FakeClock());
    const { events, make, dispose } = factory();
    const a = await shared.acquire("a", make, dispose);
    const b = await shared.acquire("b", make, dispose);
    await a.release();
    const again = await shared.acquire("a", make, dispose);
    expect([a.value, b.value, again.value]).toEqual([1, 2, 3]);
    expect(events).toEqual(["make 1", "make 2", "dispose 1", "make 3"]);
  });

  it("is recreated after two seconds if disposal hangs, and a late disposal does not affect it", async () => {
    const clock = new FakeClock();
    const shared = new SharedResources(clock);
    const gate = deferred();
    const { events, make } = factory();
    const first = await shared.acquire("k", make, () => gate.promise);
    const released = first.release();
    const waiting = Promise.all([shared.acquire("k", make, async () => {}), shared.acquire("k", make, async () => {})]);
    await clock.advance(1999);
    expect(events).toEqual(["make 1"]);
    await clock.advance(1);
    const [second, third] = await waiting;
    expect([second.value, third.value]).toEqual([2, 2]);
    gate.resolve();
    await released;
    expect([shared.keys(), clock.pending]).toEqual([["k"], 0]);
  });

  it("is not recreated during disposal", async () => {
    const shared = new SharedResources(new FakeClock());
    const gate = deferred();
    const events: string[] = [];
    const make = async () => void events.push("make");
    const dispose = () => gate.promise.then(() => void events.push("disposed"));
    const first = await shared.acquire("port", make, dispose);
    const released = first.release();
    const waiting = [shared.acquire("port", make, dispose), shared.acquire("port", make, dispose)];
    await settled();
    expect(events).toEqual(["make"]);
    gate.resolve();
    await Promise.all([released, ...waiting]);
    expect(events).toEqual(["make", "disposed", "make"]);
  });

  it.each([
    ["rejects", () => Promise.reject(new Error("refused"))],
    [
      "throws",
      () => {
        throw new Error("refused");
      },
    ],
  ])("whose creation %s is not cached, and all waiters get the error", async (_, fail) => {
    const shared = new SharedResources(new FakeClock());
    const { make, dispose } = factory();
    const failed = await Promise.allSettled([
      shared.acquire<number>("k", fail, dispose),
      shared.acquire<number>("k", fail, dispose),
    ]);
    expect(failed.map(({ status }) => status)).toEqual(["rejected", "rejected"]);
    expect(shared.keys()).toEqual([]);
    const { value, release } = await shared.acquire("k", make, dispose);
    expect(value).toBe(1);
    await release();
  }); // prettier-ignore

  it.each([
    ["rejects", () => Promise.reject(new Error("stuck"))],
    [
      "throws",
      () => {
        throw new Error("stuck");
      },
    ],
  ])("whose disposal %s is still removed, and its last holder gets the error", async (_, dispose) => {
    const shared = new SharedResources(new FakeClock());
    const { make } = factory();
    const held = await shared.acquire("k", make, dispose);
    const released = held.release();
    const next = shared.acquire("k", make, dispose);
    await expect(released).rejects.toThrow("stuck");
    expect((await next).value).toBe(2);
  }); // prettier-ignore
});
