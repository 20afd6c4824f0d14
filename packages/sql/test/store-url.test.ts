import { describe, expect, it } from "vitest";
import { splitTable } from "../src/state/state-store.ts";

describe("the URL of a store", () => {
  it("may name the table after the database", () => {
    expect(splitTable("mysql://u@h/shop/seen")).toEqual({ url: "mysql://u@h/shop", table: "seen" });
    expect(splitTable("postgres://u@h/shop?table=seen")).toEqual({ url: "postgres://u@h/shop", table: "seen" });
    expect(splitTable("sqlite:///var/lib/a.db", true)).toEqual({ url: "sqlite:///var/lib/a.db" });
  });

  it("names no table that could be part of a password", () => {
    const url = "mysql://u:12/a/geheim@h";
    expect(splitTable(url)).toEqual({ url });
  });
});
