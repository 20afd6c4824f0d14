import { DURATION_UNITS, readDuration } from "@mqb/sdk/tables";
import * as z from "zod";

const YEAR_MS = 366 * 86_400_000;

function duration(minMs: number) {
  const error = `expected a duration with a unit, such as 1m; the units are ${DURATION_UNITS}`;
  return z.string({ error }).superRefine((text, context) => {
    const ms = readDuration(text);
    if (ms === undefined) context.addIssue(error);
    else if (!Number.isInteger(ms) || ms < minMs || ms > YEAR_MS)
      context.addIssue(`expected a whole number of milliseconds from ${minMs}ms to 366d`);
  });
}

const text = (expected: string) =>
  z.string({ error: `expected ${expected}` }).min(1, { error: `expected ${expected}` });

/** It is a path in both forms, so it does not become a template. */
const pathSchema = text("the path of a field").meta({ "x-mqb-field-name": false });

/** The options of the `window` middleware. */
export const windowSchema = z
  .strictObject({
    every: duration(1).meta({
      description: "The length of a window. Windows do not overlap, and are counted from 1970-01-01 00:00 UTC.",
      examples: ["1m", "1h", "1d"],
    }),
    time: pathSchema.nullish().meta({
      description:
        "The field with the message's time: a date or timestamp, or a Unix time in seconds, milliseconds, microseconds or nanoseconds. Default: the timestamp of a Kafka or JetStream message, otherwise the clock.",
      examples: ["created_at"],
    }),
    key: z
      .union([pathSchema, z.array(pathSchema)], { error: "expected a field, or a list of fields" })
      .nullish()
      .meta({
        description:
          "The fields to group by, as a list or separated by commas. A row has each under the last part of its path. Default: one row per window.",
        examples: ["sensor", ["site", "user.country"]],
      }),
    fields: z.record(z.string().min(1), text("an aggregate such as count or sum(total)")).meta({
      description:
        "The totals of a row, by name: `count`, `sum(path)`, `min(path)`, `max(path)`, `last(path)`, `mean(path)`, `stddev(path)` or `variance(path)`.",
      examples: [{ n: "count", total: "sum(total)" }],
    }),
    store: text("a URL")
      .nullish()
      .meta({
        description:
          "The database for the rows: `postgres://host/db`, `mysql://host/db` or `sqlite:path`, with an optional `?table=name`. With `memory:`, they end with the process. Default: SQLite in the route's folder if the source's checkpoint is there, and `memory:` for a copy that stores no position. Otherwise it is required.",
        examples: ["postgres://localhost/shop", "sqlite:windows.db"],
        "x-mqb-store": { except: ["memory"] },
      }),
    grace: duration(0).default("30s").meta({
      description: "How long a row waits after the end of its window, and after its last change, before it is sent.",
    }),
    keep: duration(0)
      .nullish()
      .meta({
        description:
          "How long after that a late message still corrects its row, which is then sent again. Default: `24h` if the target's key includes `window_start` and the step's key, otherwise `0s`.",
        examples: ["7d"],
      }),
  })
  .meta({
    "x-mqb-examples": [
      {
        every: "1m",
        time: "at",
        key: "sensor",
        fields: { n: "count", mean: "mean(reading)" },
        store: "sqlite:windows.db",
      },
    ],
    "x-mqb-option-hints": {
      "size interval period duration length": "the length of a window is `every`, such as every: 1m",
      "slide hop step": "windows do not overlap; store small ones, and add them up in a query",
      "expression output into entries":
        "a window computes only `fields`; compute other values in a step before or after it",
      "timestamp time_field": "name the field with the message's time in `time`",
      "group_by by": "name the fields to group by in `key`",
    },
    "x-mqb-order": [
      {
        side: "input",
        others: ["encryption", "compression", "unpack"],
        handles: "after",
        consequence: "it needs JSON but would receive the payload before it is decoded",
      },
    ],
  });

export type WindowSettings = z.output<typeof windowSchema>;
/** The options before validation. */
export type WindowConfig = z.input<typeof windowSchema>;

declare module "@mqb/core/plugin" {
  interface MiddlewareConfigs {
    readonly window: WindowConfig;
  }
}
