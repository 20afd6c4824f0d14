import type { Catalog } from "@mqb/sql/unstable";
import { listCounters } from "./counters.ts";
import { readDefinitions } from "./definitions.ts";

export const catalog: Catalog = {
  tables: "SELECT 'main', name, '' FROM sqlite_master WHERE type = 'table' AND name NOT GLOB 'sqlite_*'",
  nameSettings: "SELECT 'main', 1",
  objects: "SELECT type || 's', name FROM sqlite_master WHERE type IN ('view', 'trigger')",
  listCounters,
  readDefinitions,
};
