import { isJsonObject, isLimitError, type JsonObject, type JsonValue, parseJson, writeJson } from "@mqb/json";
import {
  batchStage,
  defineMiddleware,
  eachMessage,
  field,
  Message,
  type MiddlewareContext,
  type Stage,
} from "@mqb/sdk";
import { CHANGE_METADATA, InputTables, parseRowObject, type TableDescription } from "@mqb/sdk/tables";
import { ChangeStep, listsAllFields } from "@mqb/sdk/unstable";
import * as z from "zod";
import { NEEDS_JSON } from "./config.ts";
import { rejected } from "./errors.ts";
import { omittedFields } from "./omitted.ts";
import { describeCopies } from "./renames.ts";

const flattenSchema = z
  .strictObject({
    separator: field(z.string().min(1), "_", { description: "Joins the names of an object and of its field." }),
  })
  .meta({ "x-mqb-order": NEEDS_JSON });

/** The `flatten` options as a user writes them. */
export type FlattenConfig = z.input<typeof flattenSchema>;
type Settings = z.output<typeof flattenSchema>;

export const flatten = defineMiddleware<Settings>({
  description: "Replaces nested objects with top-level fields such as `address_city`. Arrays stay as they are",
  commands: {
    role: "unwrap",
    examples: [
      { description: "Make columns of nested fields", command: "mqb copy 'customers.jsonl|flatten' flat.csv" },
    ],
  },
  schema: flattenSchema,
  readOnly: true,
  effects: () => ({ writes: { payload: ["payload"] } }),
  describe,
  ...batchStage(({ separator }: Settings, context) => createStage(separator, context)),
});

/** Keeps the columns that cannot hold objects. Only the rows show what the others become, so a sink infers those fields. */
function describe(table: TableDescription): TableDescription {
  const { columns, fields = columns.map(({ name }) => name), untyped, partial } = table;
  const hasOnlyText = untyped && !partial;
  const flat = hasOnlyText
    ? fields
    : columns.filter(({ type }) => type.kind !== "json" || type.serialized).map(({ name }) => name);

  const kept = describeCopies(table, (name) => (flat.includes(name) ? [name] : []), []);
  const isComplete = listsAllFields(table) && fields.every((name) => flat.includes(name));
  // A key that could be an object, such as MongoDB's `_id`, is still unique if the rows turn out to have it.
  const losesKey = kept.primaryKey.length < table.primaryKey.length;
  const uniqueKeys = losesKey ? [table.primaryKey, ...(table.uniqueKeys ?? [])] : table.uniqueKeys;
  // Without `fields`, a sink takes the order from the rows, in which an object's fields are in its place.
  return { ...kept, uniqueKeys, isComplete, fields: isComplete ? kept.fields : undefined };
}

function createStage(separator: string, context: MiddlewareContext<unknown>): Stage {
  const flat = (payload: Uint8Array): Uint8Array => writeJson(flattened(parseObject(payload), separator));
  const step = new ChangeStep(
    {
      name: "flatten",
      requiresKey: () => false,
      lostColumn: () => undefined,
      mapKey: (key) => flattened(key, separator),
      mapRow: ({ payload }) => (parseRowObject(payload) ? flat(payload) : undefined),
    },
    context,
  );
  const tables = new InputTables(context);

  /** The names of the fields that an omitted object would become are unknown, so a sink could not keep their values. */
  function checkOmitted({ metadata, payload }: Message): void {
    const columns = tables.of(metadata)?.columns ?? [];
    const isScalar = (name: string) => columns.some((column) => column.name === name && column.type.kind !== "json");
    const object = omittedFields(metadata, payload).find((name) => !isScalar(name));
    if (object !== undefined) throw step.needsOmitted(`the field ${object}`);
  }

  const each = eachMessage((message) => {
    // An empty payload is a tombstone, which must reach the sink.
    if (message.payload.length === 0) return message;
    if (!ChangeStep.isEvent(message.metadata)) return message.with({ payload: flat(message.payload) });

    const event = ChangeStep.complete(message);
    checkOmitted(event);
    return new Message(flat(event.payload), step.follow(event), event.id);
  });

  return {
    process(batch, call) {
      for (let index = 0; index < batch.length; index++) {
        if (batch.metadata(index).has(CHANGE_METADATA.unchanged))
          return tables.load(batch).then(() => each.process(batch, call));
      }
      return each.process(batch, call);
    },
  };
}

function flattened(row: JsonObject, separator: string): JsonObject {
  const fields = new Map<string, JsonValue>();
  const add = (object: JsonObject, prefix: string): void => {
    for (const [key, value] of object) {
      const name = prefix + key;
      if (isJsonObject(value) && value.size > 0) add(value, name + separator);
      else if (fields.has(name)) throw rejected("flatten", `two fields become "${name}"; set another separator`);
      else fields.set(name, value);
    }
  };
  add(row, "");
  return fields;
}

function parseObject(payload: Uint8Array): JsonObject {
  let cause: unknown;
  try {
    const value = parseJson(payload);
    if (isJsonObject(value)) return value;
  } catch (error) {
    if (isLimitError(error)) throw error;
    cause = error;
  }
  throw rejected("flatten", "it requires a JSON object", { cause });
}
