import type { Catalog } from "@mqb/sql/unstable";

export const catalog: Catalog = {
  tables: "SELECT 'main', name, '' FROM sqlite_master WHERE type = 'table' AND name NOT GLOB 'sqlite_*'",
  nameSettings: "SELECT 'main', 1",
};
