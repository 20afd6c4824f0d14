import { lenientField } from "@mqb/sdk/unstable";
import * as z from "zod";

const text = (expected: string) =>
  z.string({ error: `expected ${expected}` }).min(1, { error: `expected ${expected}` });

/** The entries of a list are paths in both forms, so they do not become templates. */
const pathSchema = text("the path of a field").meta({ "x-mqb-field-name": false });
const keySchema = z.union([text("a template"), z.array(pathSchema).min(1)], {
  error: "expected a template such as ${payload:id}, or a list of payload fields",
});
const KEY_META = {
  description: "The grouping key: a template, or a list of payload fields that are compared individually",
  examples: ["${payload:sensor_id}", ["site", "sensor.id"]],
  "x-mqb-field-name": true,
  "x-mqb-template": "required",
};

const expressionSchema = text("an expression");
const EXPRESSION_META = {
  "x-mqb-expression": true,
  description:
    "Computes the new state. Reads payload fields by name, metadata as `meta.<key>` and the previous state as `state` (initially null). Requires @mqb/expression.",
  examples: ["{ total: (state.total ?? 0) + reading, count: (state.count ?? 0) + 1 }"],
};

const fieldsSchema = z.record(z.string().min(1), text("a built-in aggregate"));
const FIELDS_META = {
  description:
    "Built-in aggregates by name, instead of an expression: `count`, `sum(path)`, `min(path)`, `max(path)`, `last(path)`, `mean(path)`, `stddev(path)`, `variance(path)`, `ema(path, alpha or half-life)`, `ema_stddev(…)`, `ema_variance(…)`, `decayed_count(half-life)`, `decayed_sum(path, half-life)`",
  examples: [{ n: "count", total: "sum(reading)", avg: "ema(reading, 5m)" }],
};

const outputSchema = text("an expression");
const OUTPUT_META = {
  "x-mqb-expression": true,
  description: "An expression that computes the result from the updated state. Default: the state itself.",
  examples: ["state.s / state.w"],
};

const intoSchema = text("the path of a field");
const INTO_META = {
  description: "The field of the payload that the result is written to; part of the stored key",
  examples: ["sensor", "features.sensor"],
};

const emitSchema = z.enum(["updated", "previous"]);
const EMIT_META = {
  default: "updated",
  description: "Whether the result is the state after this message or before it (null for a new key)",
};

const entrySchema = z.strictObject({
  key: keySchema.meta(KEY_META),
  expression: expressionSchema.nullish().meta(EXPRESSION_META),
  fields: fieldsSchema.nullish().meta(FIELDS_META),
  output: outputSchema.nullish().meta(OUTPUT_META),
  into: intoSchema.meta(INTO_META),
  emit: emitSchema.nullish().meta(EMIT_META),
});

/** The options of the `aggregate` middleware. */
export const aggregateSchema = z
  .strictObject({
    store: text("a URL")
      .nullish()
      .meta({
        description:
          "Where the states are kept: `file:` or `memory:`, or `postgres://host/db[/table]` (also `mysql:`, `mariadb:`) or `sqlite:///path[?table=name]`, where other processes can write them too. Required, except with `consistency: single_writer`.",
        examples: ["file:states.json", "postgres://localhost/telemetry/sensor_states"],
        "x-mqb-store": true,
      }),
    table: text("a name")
      .nullish()
      .meta({
        description:
          "The table name in a `file:` or `memory:` store, so that another route can read them. Default: `mqb_aggregate_<route>`. The URL of a database names its table itself.",
        examples: ["sensor_states"],
      }),
    consistency: z.enum(["shared", "single_writer"]).nullish().meta({
      default: "shared",
      description:
        "`shared`: states are loaded and written with each batch, by any number of instances. `single_writer`: kept in memory and written to the store, if any, in the background; for exactly one instance",
    }),
    max_keys: z
      .int({ error: "expected an integer of at least 0" })
      .min(0, { error: "expected an integer of at least 0" })
      .nullish()
      .meta({
        description:
          "States kept in memory per entry; 0 means no limit. Beyond it, the least recently used half is evicted. They are reloaded on demand from the store, and without one restart from zero. Default: 1000000 with a store, otherwise 0",
      }),
    key: keySchema.nullish().meta(KEY_META),
    expression: expressionSchema.nullish().meta(EXPRESSION_META),
    fields: fieldsSchema.nullish().meta(FIELDS_META),
    output: outputSchema.nullish().meta(OUTPUT_META),
    into: intoSchema.nullish().meta(INTO_META),
    emit: emitSchema.nullish().meta(EMIT_META),
    lenient: lenientField,
    entries: z
      .array(entrySchema)
      .nullish()
      .meta({ default: [], description: "Further aggregates, each with its own states" }),
    time: text("the path of a field")
      .nullish()
      .meta({
        description:
          "The field of the payload that holds the message's time, for `fields`: a date or timestamp, or a Unix time in seconds, milliseconds, microseconds or nanoseconds. Default: the clock.",
        examples: ["measured_at"],
      }),
    on_error: z.enum(["drop", "fail", "skip"]).nullish().meta({
      description:
        "What happens to a message that cannot be aggregated. On an input `drop` drops it (if unset, the route's `on_error` applies) and `fail` nacks it; on an output both fail it permanently. `skip` lets it pass without the entries that cannot be computed",
    }),
    read_only: z.boolean().nullish().meta({
      default: false,
      description: "Read the states of the store and never change them; each message sees the stored state",
    }),
  })
  .meta({
    "x-mqb-examples": [{ key: "${payload:sensor_id}", fields: { total: "sum(reading)" }, into: "stats" }],
    "x-mqb-order": [
      { side: "output", others: ["retry"], handles: "before", consequence: "each retry is aggregated again" },
      {
        side: "output",
        others: ["encryption", "compression", "pack"],
        handles: "before",
        consequence: "it needs JSON but would receive the encoded payload",
      },
      {
        side: "input",
        others: ["encryption", "compression", "unpack"],
        handles: "after",
        consequence: "it needs JSON but would receive the payload before it is decoded",
      },
    ],
  });

export type AggregateSettings = z.output<typeof aggregateSchema>;
export type EntrySettings = z.output<typeof entrySchema>;
/** The options before validation. */
export type AggregateConfig = z.input<typeof aggregateSchema>;

declare module "@mqb/core/plugin" {
  interface MiddlewareConfigs {
    readonly aggregate: AggregateConfig;
  }
}
