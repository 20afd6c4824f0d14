import type { OutputCapabilities } from "@mqb/sdk";
import { readDuration } from "@mqb/sdk/tables";
import type { WindowSettings } from "./config.ts";
import { type Plan, WINDOW_START } from "./plan.ts";

const KEEP_MS = 86_400_000;

/** How long a sent row can be corrected. By default that is possible only if the target replaces the row. */
export function keepMsOf({ keep }: WindowSettings, plan: Plan, target: OutputCapabilities | undefined): number {
  if (keep != null) return readDuration(keep)!;

  const { key = [], values } = target?.idempotent || {};
  if (!values) return 0;

  const isInKey = ({ name }: { readonly name: string }): boolean => key.includes(`payload:${name}`);
  return isInKey({ name: WINDOW_START }) && plan.keys.every(isInKey) && !plan.totals.some(isInKey) ? KEEP_MS : 0;
}
