import type { TableInfo } from "../../contract/table.ts";

export function sameNames(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((name) => b.includes(name));
}

export function hasUniqueKey({ uniqueKeys }: TableInfo, key: readonly string[]): boolean {
  return uniqueKeys.some((unique) => sameNames(unique, key));
}
