import type { RawConfig } from "./copy.ts";

const AGE = /^(?:-|now-)?(\d{1,6}) ?(s|m|min|h|d|w)(?:[ _-]ago)?$/;
const UNIT_MS = { s: 1000, m: 60_000, min: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 };

/** For `CopyDefinition.source`: replaces an age such as `15m`, `-2h` or `7d` in `start_from` and `until` with that time. */
export function withAbsoluteTimes(written: RawConfig): RawConfig {
  const times = ["start_from", "until"].flatMap((name) => {
    const [, count, unit] = AGE.exec(written[name] === "now" ? "0s" : String(written[name])) ?? [];
    if (unit === undefined) return [];
    const time = Date.now() - Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS];
    return [[name, new Date(Math.max(0, time)).toISOString()] as const];
  });
  return { ...written, ...Object.fromEntries(times) };
}
