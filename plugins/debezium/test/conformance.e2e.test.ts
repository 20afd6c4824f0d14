import { Message } from "@mqb/sdk";
import { testManifest, testMiddleware } from "@mqb/testkit";
import { describe, it } from "vitest";
import plugin from "../src/index.ts";

testManifest({ describe, it }, plugin, new URL("../package.json", import.meta.url));

testMiddleware(
  { describe, it },
  {
    plugin,
    middleware: "debezium",
    config: (side: string) =>
      side === "input" ? { key: "id", types: {} } : { table: "public.orders", apply_changes: false },
    message: (id, side) =>
      new Message(JSON.stringify(side === "input" ? { after: { id }, source: { table: "orders" }, op: "c" } : { id })),
    transforms: true,
    inspectsMessages: true,
  },
);
