import { describeError } from "@mqb/sdk";
import { TimeZone } from "@mqb/sdk/tables";
import type { Scheduler } from "@mqb/sdk/unstable";
import { Cron } from "croner";

/** Compiles a cron expression. Without a callback, `Cron` only computes times and starts no timer. */
export const parseCron: Scheduler["parse"] = (expression, timezone) => {
  if (!TimeZone.find(timezone)) return { field: "timezone", reason: `"${timezone}" is not a time zone` };
  const invalid = (cause: string) =>
    ({ field: "cron", reason: `"${expression}" is not a valid cron expression: ${cause}` }) as const;
  // `Cron` would take it for a date.
  if (expression.includes(":")) return invalid("it contains a colon");
  try {
    // `sloppyRanges` accepts `0/5`, as Kubernetes and Quartz do.
    const cron = new Cron(expression, { timezone, sloppyRanges: true });
    const next = (after: number): number | undefined => cron.nextRun(new Date(after))?.getTime();
    return next(0) === undefined ? invalid("no date matches it") : next;
  } catch (error) {
    return invalid(describeError(error).replace(/^Cron\w+: |\.$/g, ""));
  }
};
