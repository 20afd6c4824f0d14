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

/** Returns a key of the step that the target's key lacks, unless that has other fields, which a later step may derive from it. */
export function omittedKey({ keys }: Plan, { idempotent }: OutputCapabilities): string | undefined {
  const { key = [] } = idempotent || {};
  const rowKey = [WINDOW_START, ...keys.map(({ name }) => name)];
  if (key.length === 0 || !key.every((part) => rowKey.some((name) => part === `payload:${name}`))) return undefined;
  return keys.find(({ name }) => !key.includes(`payload:${name}`))?.name;
}
