import { expect, it } from "vitest";
import { harness } from "../fakes/harness.ts";

it.each(["handler", "handlerConcurrency", "handlerKey", "handlerTimeoutMs", "deterministic", "limt"])(
  "the unknown option %s is rejected",
  (name) => {
    expect(() => harness({ run: { [name]: 1 } })).toThrow(`has no option "${name}" in its third argument`);
  },
);

it("requireColumns rejects a boolean", () => {
  expect(() => harness({ run: { requireColumns: true as never } })).toThrow('must be "all", "hidden" or "none"');
});
