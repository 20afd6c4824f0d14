import type { RoutePlan } from "@mqb/core";

const LISTED_TIMES = 3;

/** Says when a scheduled route runs. `now` is in Unix milliseconds. */
export function explainSchedule({ schedule, input }: RoutePlan, now: number): string[] | undefined {
  if (!schedule) return undefined;

  const { cron, timezone, next } = schedule;
  // The Swedish locale writes dates as ISO 8601 does.
  const format = new Intl.DateTimeFormat("sv-SE", { timeZone: timezone, dateStyle: "short", timeStyle: "medium" });
  const times: string[] = [];
  for (let time = next(now); time !== undefined && times.length < LISTED_TIMES; time = next(time))
    times.push(format.format(time));

  return [
    `The route runs at "${cron}" (${timezone}). The next times: ${times.join(", ") || "none"}.`,
    input.input.advances
      ? "Each run continues where the previous one ended."
      : "Each run reads the whole source again, because it stores no checkpoint.",
    "A time is skipped if it passes during a run, during a pause or while no process is running.",
  ];
}
