import type { EndpointDefinition } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import { sqlx } from "../src/unstable.ts";

const INTO = "INTO t (id, updated) VALUES (1, 2)";

it.each([
  [{ columns: "auto", key: "id" }, true],
  [{ insert_query: `INSERT ${INTO} ON CONFLICT (id) DO UPDATE SET updated = 2` }, true],
  [{ insert_query: `INSERT ${INTO} on duplicate key update updated = 2` }, true],
  [{ insert_query: `INSERT OR REPLACE ${INTO}` }, true],
  [{ insert_query: "DELETE FROM t WHERE id = 1" }, true],
  [{ insert_query: `INSERT ${INTO} ON CONFLICT DO NOTHING` }, false],
  [{ insert_query: "INSERT INTO t VALUES (replace('a', 'b', 'c'))" }, false],
  [{ columns: "auto" }, false],
  [{}, false],
])("a sink with %j writes batches sequentially: %s", (options, ordered) => {
  const { capabilities } = (sqlx as EndpointDefinition).output!;
  expect(capabilities({ url: "sqlite::memory:", table: "t", ...options }, { tables: {} } as never)).toMatchObject({
    ordered,
  });
});

it.each([
  ["UPDATE t SET updated = 2 WHERE id = 1", "changes existing rows"],
  [`INSERT ${INTO} on duplicate key update updated = 2`, "changes existing rows"],
  [`INSERT ${INTO}`, undefined],
])("whether the route keeps an order for %s", (statement, reason) => {
  const { capabilities } = (sqlx as EndpointDefinition).output!;
  const config = { url: "sqlite::memory:", table: "t", insert_query: statement };
  expect(capabilities(config, { tables: {} } as never).keepsOrder).toBe(reason);
});
