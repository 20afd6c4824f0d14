import { JsonNumber, type JsonValue } from "@mqb/json";
import { lenientField } from "@mqb/sdk/unstable";
import * as z from "zod";

const PATH = "expected a path such as $.a.b or items[0]";

/** The ordering rules of a middleware that reads JSON payloads. */
export const NEEDS_JSON = [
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
];

const ruleSchema = z.union([
  z.string({ error: PATH }),
  z.strictObject({
    path: z
      .string({ error: PATH })
      .meta({ description: "The source field: `field`, `a.b` or `items[0]`, optionally prefixed with `$.`" }),
    default: z.unknown().optional().meta({ description: "The value for a missing field. A null value is not missing" }),
    required: z
      .boolean()
      .nullish()
      .meta({ default: false, description: "Fail a message that lacks the field, unless there is a default" }),
  }),
]);

const schemaSchema = z.record(z.string(), z.unknown(), { error: "expected an object" });

/** The options of the `transform` middleware. */
export const transformSchema = z
  .strictObject({
    mapping: z
      .record(z.string(), ruleSchema)
      .nullish()
      .meta({
        description:
          "Builds a new document. Maps each output field (dots create nested objects) to a payload path or a rule. Runs first.",
        examples: [{ firstName: "$.first_name", "address.city": { path: "$.city", default: "unknown" } }],
      }),
    sort_fields: z.boolean().optional().meta({
      description:
        "Sort the fields of `mapping` by name, as mq-bridge does, instead of keeping their written order. Default: false in a copy or a short route, otherwise true.",
    }),
    lenient: lenientField,
    expression: z
      .string()
      .min(1, { error: "expected an expression" })
      .nullish()
      .meta({
        description:
          "An expression that computes the new document from the mapping's result. Requires @mqb/expression.",
        "x-mqb-expression": true,
        examples: ["{ fullName: first + ' ' + last, source: meta.source }"],
      }),
    schema: schemaSchema.nullish().meta({
      description:
        "A JSON Schema that the document is coerced to and validated against. Supports `type`, `properties`, `required`, `default`, `items`, `nullable`, `enum`, `contentMediaType` and `contentSchema`. Runs last.",
      examples: [{ type: "object", properties: { id: { type: "integer" } }, required: ["id"] }],
      "x-mqb-type-hint": "write the schema itself, or name a file that holds it with schema_file",
    }),
    schema_file: z
      .string()
      .min(1, { error: "expected a path" })
      .nullish()
      .meta({
        description: "A file that contains the schema; read once at startup",
        examples: ["schemas/user.json"],
      }),
    coerce: flag(true, 'Convert values without loss to the type that the schema asks for: `"7"` to `7`, `7` to `"7"`'),
    apply_defaults: flag(true, "Apply the schema's defaults to missing or null fields"),
    coerce_empty_as_null: flag(false, "Treat an empty string as null in the fields that the schema describes"),
    on_error: z.enum(["reject", "pass_through"]).nullish().meta({
      default: "reject",
      description:
        "Action for a message that cannot be transformed: `reject` fails it, so that a dlq on the output receives it or the route's `on_error` applies; `pass_through` forwards it unchanged, with the reason in the metadata key `mqb.transform_error`",
    }),
  })
  // A dead letter stores a hash of the enumerable options of each step that it has passed. The order of fields must not prevent its replay.
  .overwrite((settings) => Object.defineProperty(settings, "sort_fields", { enumerable: false }))
  .meta({
    "x-mqb-order": NEEDS_JSON,
  });

export type TransformSettings = z.output<typeof transformSchema>;
/** A mapping rule. */
export type MappingRule = z.output<typeof ruleSchema>;
/** The options before defaults are applied. */
export type TransformConfig = z.input<typeof transformSchema>;

declare module "@mqb/core/plugin" {
  interface MiddlewareConfigs {
    readonly transform: TransformConfig;
  }
}

function flag(fallback: boolean, description: string) {
  return z.boolean().nullish().meta({ default: fallback, description });
}

/** Converts a configuration value to JSON. Functions and undefined become null. */
export function toJsonValue(value: unknown): JsonValue {
  if (typeof value === "string" || typeof value === "boolean") return value;
  if (typeof value === "bigint" || (typeof value === "number" && Number.isFinite(value))) return JsonNumber.of(value);
  if (Array.isArray(value)) return value.map(toJsonValue);
  if (typeof value !== "object" || value === null) return null;
  return new Map(Object.entries(value).map(([key, item]) => [key, toJsonValue(item)]));
}
