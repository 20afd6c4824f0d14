import type { SqlxConfig } from "./config.ts";
import type { SqlDriver } from "./contract.ts";

/** Describes how a cursor can miss late commits. Undefined if it cannot, or if `cursor_safety` is set explicitly. */
export function lateRows(
  { cursor_column: column, cursor_safety: safety }: SqlxConfig,
  { oneWriter, reportsWriters }: Pick<SqlDriver, "oneWriter" | "reportsWriters">,
): string | undefined {
  if (column == null || safety != null || oneWriter) return undefined;
  const remedy = `set cursor_safety: ${reportsWriters ? "snapshot" : "lag"}, or none to accept the risk`;
  return `a row is skipped if it is committed after a row with a greater ${column} was read; ${remedy}`;
}
