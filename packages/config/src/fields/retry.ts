/**
 * The `retry` field of a route. Its planner validates it. Like that of `handler`, its schema here serves variables, templates,
 * lints and editors.
 * @module
 */

import type { JsonSchema } from "@mqb/core/plugin";
import { type Field, fieldOf } from "./field.ts";

export const RETRY_DELAYS = {
  description:
    "The delay before each further attempt, with a unit; at most `24d` each. The last one repeats up to an explicit `max_attempts`, or forever without `dead_letter`.",
  type: "array",
  items: { type: "string", examples: ["1m"] },
  minItems: 1,
  examples: [["1s", "1m", "1h"]],
} satisfies JsonSchema;

export const RETRY_OPTIONS = {
  after: RETRY_DELAYS,
  store: {
    description:
      "Where a message waits for a delay over 10 seconds: the URL of a SQLite, PostgreSQL or MySQL database, which requires @mqb/retry, or `none` for memory. Default: `retry.db` in the route's folder if its checkpoint is there, and `none` for a drain whose source does not continue in the next run. Otherwise such a delay requires it.",
    type: ["string", "null"],
    examples: ["sqlite:/var/lib/mqb/retry.db", "none"],
  },
  key: {
    description:
      "A field name or a template. Later messages with the same key wait behind a failed one, and all others pass it. Default: the key of the handler, or else that of the source.",
    type: ["string", "null"],
    examples: ["customer_id", "${metadata:tenant}"],
    "x-mqb-template": true,
  },
} satisfies Record<string, JsonSchema>;

const SCHEMA: JsonSchema = {
  anyOf: [RETRY_DELAYS, { type: "object", properties: RETRY_OPTIONS }, { type: "null" }],
  examples: RETRY_DELAYS.examples,
};

export const RETRY_FIELD: Field = fieldOf(SCHEMA, SCHEMA);
