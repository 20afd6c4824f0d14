import { cursorTable } from "@mqb/sdk/unstable";
import { describe, expect, it } from "vitest";
import { splitTable } from "../src/state/state-store.ts";

describe("the checkpoint location", () => {
  it("is a table that two sources never share", () => {
    expect(cursorTable("t")).toBe("mqb_cursors_t");
    expect(cursorTable("public.orders")).not.toBe(cursorTable("public_orders"));
    const long = cursorTable("public.a_very_long_table_name_that_goes_on_and_on_until_it_is_near_63");
    expect(long).toBe("mqb_cursors_public_a_very_long_table_name_that_2dda716f12d81524");
  });

  it("is the table in a store's URL, or else the default", () => {
    expect(splitTable("postgres://h/d/mine")).toEqual({
      url: "postgres://h/d",
      table: "mine",
    });
    expect(splitTable("sqlite:///x.db?mode=rwc")).toEqual({
      url: "sqlite:///x.db?mode=rwc",
    });
    expect(splitTable("postgres://h/d")).toEqual({ url: "postgres://h/d" });
  });
});
