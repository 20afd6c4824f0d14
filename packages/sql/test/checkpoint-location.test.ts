import { expect, it } from "vitest";
import { checkpointLocation } from "../src/checkpoint/checkpoint.ts";
import type { SqlxConfig } from "../src/options/config.ts";

it.each([
  ["orders.json", { url: "orders.json" }],
  ["/var/lib/mqb/orders.json", { url: "/var/lib/mqb/orders.json" }],
  ["/positions", { table: "positions" }],
])("locates the checkpoint_store %s of a cursor", (store, expected) => {
  expect(checkpointLocation({ table: "t", checkpoint_store: store } as SqlxConfig)).toEqual(expected);
});
