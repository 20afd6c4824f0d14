import { expect, it } from "vitest";
import type { SqlxConfig } from "../src/options/config.ts";
import type { SqlDriver } from "../src/contract/driver.ts";
import { checkSelect } from "../src/statement/select.ts";

const SELECT = "SELECT id, payload FROM t LIMIT";

function checking(select: string, name = "postgres", more = {}): () => void {
  const dialect = { name, hasCustomClaims: name === "postgres" };
  return () => checkSelect({ select_query: select, ...more } as SqlxConfig, { dialect } as SqlDriver);
}

it.each(["$1", "$1; -- $2; no more", "least($1, $1, length('$2; x'))"])("select_query may end with LIMIT %s", (end) => {
  expect(checking(`${SELECT} ${end}`)).not.toThrow();
});

it.each(["5", "$10", "'$1'", "5 -- $1", "$1 OFFSET $2", "$1; DELETE FROM t"])(
  "select_query is rejected with LIMIT %s",
  (end) => {
    expect(checking(`${SELECT} ${end}`)).toThrow(/^select_query/);
  },
);

it.each(["mysql", "sqlite"])("select_query is rejected for %s", (dialect) => {
  expect(checking(`${SELECT} $1`, dialect)).toThrow(`not supported by the ${dialect} driver`);
});

it("select_query is rejected together with a cursor", () => {
  expect(checking(`${SELECT} $1`, "postgres", { cursor_column: "id" })).toThrow(/cursor_column/);
});
