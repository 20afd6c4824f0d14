import { describe, expect, it } from "vitest";
import { Accounting, NestedAccounting } from "../../src/route/status/accounting.ts";

describe("the accounting", () => {
  it("counts received messages and their outcomes", () => {
    const accounting = new Accounting();
    accounting.receive(10);
    accounting.settle("delivered", 4);
    accounting.settle("dropped", 1);
    expect(accounting.snapshot()).toMatchObject({ received: 10, delivered: 4, dropped: 1, inFlight: 5 });
    expect(accounting.get("inFlight")).toBe(5);
    expect(accounting.imbalance()).toBe(0);
  });

  it("gives snapshots that do not change", () => {
    const accounting = new Accounting();
    const before = accounting.snapshot();
    accounting.receive(1);
    expect(before.received).toBe(0);
  });

  it("adds a child's counts to its parent until the child is closed", () => {
    const whole = new Accounting();
    const part = new Accounting(whole);
    part.receive(5);
    part.settle("delivered", 2);
    part.close(true);
    part.settle("delivered", 3);
    part.receive(7);
    expect(part.snapshot()).toEqual(whole.snapshot());
    expect(whole.snapshot()).toMatchObject({ received: 5, delivered: 2, nacked: 3, inFlight: 0 });
  });
});

describe("the accounting of a nested source", () => {
  it("counts messages that end there as received, since the outer source never delivers them", () => {
    const whole = new Accounting();
    const nested = new NestedAccounting(new NestedAccounting(whole));
    nested.receive();
    nested.settle("filtered", 2);
    expect(whole.snapshot()).toMatchObject({ received: 2, filtered: 2, inFlight: 0 });
  });
});
