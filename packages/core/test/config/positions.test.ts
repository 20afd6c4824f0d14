import { describe, expect, it } from "vitest";
import type { InputCapabilities } from "../../src/contract/capabilities.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { sink, source } from "../fakes/plugin.ts";
import { FakePublisher } from "../fakes/publisher.ts";
import { check, errorsOf } from "./support.ts";

const routeBetween = (input: Partial<InputCapabilities>) => ({
  endpoints: {
    in: source(() => new FakeConsumer(), input),
    out: sink(() => new FakePublisher(), {
      idempotent: { key: ["position"] },
      requiresPositions: "name_by: source_position",
    }),
  },
});
const route = { input: { in: {} }, output: { out: {} } };

describe("an output that names its objects by source position", () => {
  it("rejects an input without positions and names both", () => {
    expect(errorsOf(route, routeBetween({}))).toEqual([
      expect.stringMatching(/^NO_POSITION output: name_by: source_position of "out" .* "in" does not have/),
    ]);
  });

  it("is effectively-once with stable positions", () => {
    expect(check(route, routeBetween({ positions: "replayable" })).plan?.guarantee.level).toBe("effectively_once");
  });

  it("is at-least-once with unstable positions, regardless of IDs", () => {
    const options = routeBetween({ positions: "transient", stableIds: true });
    expect(check(route, options).plan?.guarantee.level).toBe("at_least_once");
  });

  it("accepts an input without positions if it does not need them", () => {
    expect(errorsOf({ input: { in: {} } }, routeBetween({}))).toEqual([]);
  });
});
