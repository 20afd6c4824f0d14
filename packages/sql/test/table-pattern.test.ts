import { expect, it } from "vitest";
import { TablePatterns } from "../src/options/table-pattern.ts";

it("selects tables by pattern, except excluded ones and mqb's own", () => {
  const patterns = new TablePatterns("*,crm.a*,!tmp_*", "public");
  const names = ["public.t", "public.tmp_1", "public.mqb_state", "crm.a+", "crm.b", "other.t"];
  const selected = names.filter((name) =>
    patterns.matches({ schema: name.split(".")[0]!, table: name.split(".")[1]! }),
  );
  expect(selected).toEqual(["public.t", "crm.a+"]);
});
