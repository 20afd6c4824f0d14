/** The option `infer_types` of the `file` and `object_store` outputs. */
import { writeJson } from "@mqb/json";
import { parseDeclaration } from "@mqb/parquet";
import {
  batchOf,
  type Diagnostic,
  errors,
  type MessageBatch,
  type OpenContext,
  type Publisher,
  type Side,
  wrapPublisher,
} from "@mqb/sdk";
import { parseRowObject } from "@mqb/sdk/tables";
import { cellTypesOf, declareTypedCells, type StoredKinds, warnOfMisfit } from "@mqb/sdk/unstable";
import * as z from "zod";

const TYPED_FORMATS = ["raw", "payload", "json_array", "parquet"];

export const inferTypesConfig = z.boolean().nullish().meta({
  "x-mqb-side": "output",
  description:
    "Write typed values instead of strings. In JSON, the CSV cell `42` becomes a number, and `true` a boolean. Parquet also gets the source's column types, and stores ISO 8601 strings as dates and times. It is turned on automatically for Parquet, except in mq-bridge syntax.",
  default: false,
});

interface InferOptions {
  readonly format: string;
  readonly infer_types?: boolean | null | undefined;
  readonly schema?: Readonly<Record<string, unknown>> | null | undefined;
}

export function checkInferTypes({ format, infer_types: isSet }: InferOptions, side: Side): Diagnostic[] {
  if (!isSet) return [];
  const invalid = (message: string, hint: string): Diagnostic[] => [
    { level: "error", code: "MQB_INVALID_CONFIG", path: ["infer_types"], message, hint },
  ];

  if (side === "input")
    return invalid(
      "infer_types is an option of the target",
      "set it on a JSON or Parquet target; tables need no option",
    );
  if (TYPED_FORMATS.includes(format)) return [];

  return invalid(`infer_types does not apply to format: ${format}`, "set format: raw, json_array or parquet");
}

/** Converts the cells of each batch before `inner` writes it. `send` fails with a `config` error unless the input is CSV. */
export function withInferredTypes(inner: Publisher, options: InferOptions, context: OpenContext): Publisher {
  if (options.infer_types || options.schema) declareTypedCells(context, async () => declaredKinds(options));

  // Parquet converts its own columns.
  if (!options.infer_types || options.format === "parquet") return inner;

  // Calls can overlap, and none may overtake a batch that still waits for its types.
  let converting: Promise<unknown> = Promise.resolve();
  return wrapPublisher(inner, {
    async send(batch, signal) {
      const converted = converting.then(() => convertBatch(batch, context));
      converting = converted.catch(() => {});
      return inner.send(await converted, signal);
    },
    async flush() {
      await converting;
      await inner.flush?.();
    },
    // The announced batch is not the one that is written.
    unsafePrepareSend() {},
  });
}

/** The kinds of the columns that the option `schema` of Parquet declares. */
function declaredKinds({ schema, infer_types: infersTypes }: InferOptions): StoredKinds {
  const declared = parseDeclaration(schema ?? {});
  return (field) => {
    const kind = declared.get(field)?.kind;
    if (kind === undefined) return infersTypes ? undefined : "text";
    if (kind === "date" || kind === "timestamp") return "time";
    return kind === "integer" || kind === "float" || kind === "decimal" ? "number" : "text";
  };
}

async function convertBatch(batch: MessageBatch, context: OpenContext): Promise<MessageBatch> {
  const [table] = await context.tables.describeInput();
  if (!table?.untyped)
    throw errors.INVALID_CONFIG(
      { target: "infer_types", reason: "the source is not CSV, or a handler or step replaces its rows" },
      { hint: "remove it; the step transform converts the fields of other messages" },
    );

  const types = cellTypesOf(context);
  await types.prepare(context, batch);

  const messages = Array.from(batch, (message, index) => {
    const row = parseRowObject(message.payload);
    if (!row) return message;
    const typed = types.convert(row, table.columns, (field, type, cell) =>
      warnOfMisfit(context, { batch, index, field, type, cell }),
    );
    return message.with({ payload: writeJson(typed) });
  });

  const converted = batchOf(messages);
  if (batch.locate) converted.locate = batch.locate.bind(batch);
  return converted;
}
