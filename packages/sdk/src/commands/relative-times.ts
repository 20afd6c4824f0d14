import { readDuration } from "../tables/values/duration.ts";
import type { RawConfig } from "./copy.ts";

/** The duration in `15m`, `-2h`, `now-7d` or `1h ago`. */
const AGE = /^(?:-|now-)?(.*?)(?:[ _-]ago)?$/s;

/** For `CopyDefinition.source`: replaces an age such as `15m`, `-2h` or `7d` in `start_from` and `until` with that time. */
export function withAbsoluteTimes(written: RawConfig): RawConfig {
  const times = ["start_from", "until"].flatMap((name) => {
    const text = String(written[name]);
    const age = text === "now" ? 0 : readDuration(AGE.exec(text)![1]!);
    if (age === undefined) return [];
    const time = Date.now() - age;
    return [[name, new Date(Math.max(0, time)).toISOString()] as const];
  });
  return { ...written, ...Object.fromEntries(times) };
}
