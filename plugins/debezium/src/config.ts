import { field } from "@mqb/sdk";
import * as z from "zod";
import { NAMED_TYPE, TYPE_NAMES } from "./schema.ts";

const INPUT = { "x-mqb-side": "input" } as const;
const OUTPUT = { "x-mqb-side": "output" } as const;
const text = z.string().min(1);
const columns = z.union([text, z.array(text)]);

export const schema = z.strictObject({
  key: z
    .union([columns, z.record(text, columns)])
    .nullish()
    .meta({
      ...INPUT,
      description:
        "The key columns, as a list or separated by commas, or such a list for each `schema.table`. `[]` declares a table without a key. Default: the fields of the Kafka record's key, so other inputs require it.",
      examples: ["id", { "public.orders": ["tenant", "id"] }],
    }),
  types: z
    .record(text, z.string().regex(NAMED_TYPE, `must be one of ${TYPE_NAMES.join(", ")}, optionally followed by []`))
    .nullish()
    .meta({
      description:
        "Debezium's types by `column` or `schema.table.column`. On an input, they describe envelopes without a schema. On an output, they replace the types of the input's description.",
      examples: [{ price: "Decimal(2)", "public.orders.created_at": "MicroTimestamp" }],
    }),
  placeholder: field(text, "__debezium_unavailable_value", {
    description: "The connector's `unavailable.value.placeholder`, which stands for an unchanged large value.",
  }),
  tombstones: field(z.boolean(), true, {
    description:
      "On an input, a tombstone whose delete event is missing, as after compaction, deletes the row. On an output, a tombstone follows each delete.",
  }),
  old_values: field(z.boolean(), false, {
    ...INPUT,
    description: "Add `before` as the metadata `mqb.change.old_row`. PostgreSQL tables need `REPLICA IDENTITY FULL`.",
  }),
  schema: field(z.boolean(), false, {
    ...OUTPUT,
    description:
      "Add the Kafka Connect schema to keys and values, and use Debezium's logical types, as with `schemas.enable=true`.",
  }),
  name: text.nullish().meta({
    ...OUTPUT,
    description: "The `source.name` and the prefix of schema names, like `topic.prefix`. Default: the route's name.",
  }),
  database: text.nullish().meta({
    ...OUTPUT,
    description: "The `source.db`. Default: the database of a MySQL table, otherwise `name`.",
  }),
  table: text.nullish().meta({
    ...OUTPUT,
    description: "The `schema.table` of messages that name none, such as the rows of a query or a file.",
  }),
  apply_changes: z
    .boolean()
    .nullish()
    .meta({
      ...OUTPUT,
      description:
        "Whether to encode `mqb.change.*` metadata as updates, deletes and truncates. Default: only if the input is a change stream; an event from another input fails. `false` encodes every message as a snapshot row.",
    }),
});

/** The configuration of `debezium` as a user writes it. */
export type DebeziumConfig = z.input<typeof schema>;
export type Config = z.output<typeof schema>;

/** Returns the configured key columns of a table, or `undefined` if there are none. */
export function configuredKey({ key }: Config, table: string): readonly string[] | undefined {
  const found = key == null || typeof key === "string" || Array.isArray(key) ? key : own(key, table);
  return typeof found === "string" ? found.split(",").map((name) => name.trim()) : (found ?? undefined);
}

/** Returns the entry of `types` for a column. */
export function configuredType({ types }: Config, table: string | undefined, column: string): string | undefined {
  return types ? (own(types, `${table}.${column}`) ?? own(types, column)) : undefined;
}

function own<T>(record: Readonly<Record<string, T>>, name: string): T | undefined {
  return Object.hasOwn(record, name) ? record[name] : undefined;
}
