import { readFileSync } from "node:fs";
import { uris } from "@mqb/config/uri";
import { createBridge, createRegistry } from "@mqb/core";
import download from "@mqb/download";
import file from "@mqb/file";
import http from "@mqb/http";
import standard from "@mqb/standard";
import { expect, it } from "vitest";
import { ROOT } from "./shell.ts";

const bridge = createBridge({ registry: createRegistry([standard, uris, download, file, http]) });
const { mqbDocs } = JSON.parse(readFileSync(`${ROOT}/plugins/download/package.json`, "utf8"));

it.each([
  ["at least once in a copy or drain", "", true, "at_least_once"],
  ["at most once while it polls", "?polling_interval_ms=1000", false, "at_most_once"],
  ["or follows a URL", "", false, "at_most_once"],
])("the table of connectors agrees with the route: %s", (claim, query, drains, level) => {
  const route = { from: `https://api.example/products${query}`, to: "out.jsonl", exit_on_empty: drains };

  expect(bridge.check("r", route).plan?.guarantee.level).toBe(level);
  expect(mqbDocs.guarantee).toContain(claim);
});
