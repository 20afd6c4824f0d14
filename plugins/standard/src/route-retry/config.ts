import { DURATION_UNITS, readDuration } from "@mqb/sdk/tables";
import { type Problems, type RetryConfig, validate } from "@mqb/sdk/unstable";
import * as z from "zod";

/** A timer cannot wait for 25 days. */
const MAX_DELAY_MS = 24 * 86_400_000;
const NOT_A_DELAY = `expected a duration with a unit, such as 1m; the units are ${DURATION_UNITS}`;
const NOT_A_LIST = "expected a list of delays, such as [1s, 1m, 1h]";
const NOT_A_KEY = "expected a field, a template or a function of the message";

const delay = z.string({ error: NOT_A_DELAY }).superRefine((text, context) => {
  const ms = readDuration(text);
  if (ms === undefined) context.addIssue(NOT_A_DELAY);
  else if (ms > MAX_DELAY_MS) context.addIssue("expected at most 24d");
});

const delays = z.array(delay, { error: NOT_A_LIST }).min(1, { error: NOT_A_LIST });
const isKey = (value: unknown): boolean => typeof value === "function" || (typeof value === "string" && value !== "");
const options = z.strictObject(
  {
    after: delays,
    store: z.string({ error: "expected the URL of a database, or none" }).min(1).nullish(),
    // The hint for an unknown field needs a JSON Schema, which `z.custom` does not have.
    key: z.unknown().refine(isKey, { error: NOT_A_KEY }).nullish(),
  },
  { error: NOT_A_LIST },
);

/** Validates the `retry` of a route. Returns `undefined` after an error. */
export function readRetry(written: unknown, problems: Problems): RetryConfig | undefined {
  if (Array.isArray(written)) return validate(delays, written, "retry", problems) && { after: written };

  // The options of the step with the same name are the likely mistake.
  if (typeof written === "object" && written !== null && "max_attempts" in written) {
    const hint = "write the delays, such as retry: [1s, 1m], and set max_attempts on the route";
    return problems.at("max_attempts").error("MQB_CONFIG_UNKNOWN_FIELD", '"retry" has no field "max_attempts"', hint);
  }
  return validate(options, written, "retry", problems)?.value as RetryConfig | undefined;
}
