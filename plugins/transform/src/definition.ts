import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { isJsonObject, type JsonValue, parseJson } from "@mqb/json";
import {
  batchStage,
  type CheckContext,
  defineMiddleware,
  type Diagnostic,
  diagnosticOf,
  Diagnostics,
  Message,
  type MessageEffects,
  type MessagePart,
  type MiddlewareContext,
  type OpenContext,
  sessionKey,
} from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { declareFieldUses, decodeText, expressionsOf, FieldWatch } from "@mqb/sdk/unstable";
import { ChangeTransform } from "./change-transform.ts";
import { type TransformSettings, toJsonValue, transformSchema } from "./config.ts";
import { invalidConfig } from "./errors.ts";
import { ExpressionStage } from "./expression.ts";
import { checkRule, compileMapping, partRead } from "./mapping.ts";
import { type CompiledSchema, compileSchema } from "./schema/compile.ts";
import { describeChecked } from "./schema/describe.ts";
import { type SchemaOptions, SchemaStage } from "./schema/stage.ts";
import { RowTransformer, type Stages } from "./row-transformer.ts";
import { Transformer } from "./transformer.ts";

const SCHEMA = sessionKey<JsonValue>("schema");

export const transform = defineMiddleware({
  description: "Reshapes JSON: a mapping, an expression and a schema that coerces and validates, in this order",
  commands: {
    examples: [
      {
        description: "Compute a record with an expression",
        command: "mqb copy orders.jsonl 'totals.jsonl|transform?expression={id: id, total: price * quantity}'",
      },
      {
        description: "Read a DD.MM.YYYY date and keep the other fields",
        command: `mqb copy invoices.csv 'dated.jsonl|transform?expression=merge([%24root, {day: parseDate(day, "DD.MM.YYYY").format("YYYY-MM-DD")}])'`,
      },
    ],
    copy(written, { movesRecords, route }) {
      const { mapping, expression } = Object(written) as Record<string, unknown>;
      const buildsRecord = mapping != null || (typeof expression === "string" && !expression.includes("$root"));
      if (!buildsRecord || !movesRecords || route !== undefined)
        return mapping == null ? written : { sort_fields: false, ...(written as object) };

      throw invalidConfig(
        "transform",
        "it builds new records, and the copy would delete all other fields from the source",
        {
          hint: "use the step edit with rename, set and remove, or leave the source unchanged with --peek",
        },
      );
    },
  },
  schema: transformSchema,
  readOnly: true,
  effects,
  unsafeBufferReuse: true,
  ...batchStage(open),
  describe,
  check,
});

function effects(settings: TransformSettings, context: CheckContext): MessageEffects {
  const { mapping, expression, lenient, schema, on_error: onError } = settings;
  const reads = Object.values(mapping ?? {}).map(partRead);
  if (expression != null) {
    // An expression accepts only an object, and can read any of its fields through `$root`.
    if (reads.length === 0) reads.push("payload:*");
    reads.push(...expressionsOf(context).reads(expression, { lenient }));
  }

  const writes: { [Part in MessagePart]?: MessagePart[] } = { "metadata:mqb.transform_error": ["payload"] };
  // The schema of an object only converts its fields in place.
  const replacesPayload = reads.length > 0 || schema?.["type"] === "array";
  if (replacesPayload) writes.payload = ["payload", ...reads];

  return { removesMessages: onError !== "pass_through", writes };
}

/** Returns undefined if no stage is configured, so that payloads are not parsed. */
async function open(
  settings: TransformSettings,
  context: MiddlewareContext<unknown>,
): Promise<Transformer | undefined> {
  const { mapping, expression, on_error } = settings;
  const schema = await loadSchema(settings, context);
  const createStages = (): Stages => ({
    mapping: mapping && Object.keys(mapping).length > 0 ? compileMapping(mapping, settings.sort_fields) : undefined,
    expression:
      expression == null ? undefined : new ExpressionStage(expression, expressionsOf(context), settings.lenient),
    schema: schema && new SchemaStage(schema.node, optionsOf(settings)),
  });
  const stages = createStages();
  if (!stages.mapping && !stages.expression && !stages.schema) return undefined;

  const changes = new ChangeTransform(new RowTransformer(createStages()), keyCoercion(schema, settings), context);
  const transformer = new Transformer(new RowTransformer(stages), changes, on_error ?? "reject");
  changes.step.checkAtStartup();

  // A schema can convert any field to a number.
  const coerced = schema ? [{ paths: [[]], isNumeric: true }] : [];
  const reads = [...(stages.expression?.evaluator.references ?? []), ...coerced];
  declareFieldUses(context, { reads, renames: stages.mapping?.renames });

  const references = stages.mapping?.references ?? stages.expression?.evaluator.references;
  // In a route, a mapping states which fields are required.
  if (context.fieldChecks?.columns === "all") transformer.watch = FieldWatch.of("transform", references ?? [], context);
  return transformer;
}

/** Returns a function that applies only the types of the schema, because a key lacks the other fields that it requires. */
function keyCoercion(schema: LoadedSchema | undefined, settings: TransformSettings) {
  if (!schema || !isJsonObject(schema.source)) return (key: string) => Buffer.from(key);

  const options = { ...optionsOf(settings), applyDefaults: false };
  const { node } = compileSchema(new Map([...schema.source, ["required", []]]), options);
  const rows = new RowTransformer({ schema: new SchemaStage(node, options) });
  return (key: string) => rows.transform(new Message(key));
}

/** An expression can return anything, and so can a mapping that passes its failures through. */
async function describe(table: TableDescription, settings: TransformSettings, context: OpenContext) {
  const { mapping, expression, schema, schema_file: file } = settings;
  const maps = mapping && Object.keys(mapping).length > 0;
  const passesInvalid = settings.on_error === "pass_through";
  if (expression != null || (maps && passesInvalid)) return undefined;
  const mapped = maps ? compileMapping(mapping, settings.sort_fields).describe(table) : table;
  if (schema == null && file == null) return mapped;
  const source = schema == null ? await readSchema(file!, context) : toJsonValue(schema);
  return describeChecked(mapped, compileSchema(source, optionsOf(settings)).node, passesInvalid);
}

interface LoadedSchema extends CompiledSchema {
  readonly source: JsonValue;
}

async function loadSchema(settings: TransformSettings, context: OpenContext): Promise<LoadedSchema | undefined> {
  const { schema, schema_file: file } = settings;
  if (schema == null && file == null) return undefined;

  const source = schema == null ? await readSchema(file!, context) : toJsonValue(schema);
  const compiled = compileSchema(source, optionsOf(settings), schema == null ? file! : undefined);
  if (schema == null && compiled.ignored.length > 0) context.log.info(describeIgnored(compiled.ignored));
  return { ...compiled, source };
}

/** Reads the file once per run, so that a reconnect does not change the schema. */
async function readSchema(file: string, { baseDir, session }: OpenContext): Promise<JsonValue> {
  const cached = session.get(SCHEMA);
  if (cached !== undefined) return cached;
  let text: string;
  try {
    text = decodeText(await readFile(resolve(baseDir, file)));
  } catch (cause) {
    const isMissing = (cause as NodeJS.ErrnoException).code === "ENOENT";
    throw invalidConfig("transform", `the schema file ${file} cannot be read`, {
      cause,
      ...(isMissing && { hint: "a relative path starts at the working directory" }),
    });
  }
  let schema: JsonValue;
  try {
    schema = parseJson(Buffer.from(text));
  } catch (cause) {
    throw invalidConfig("transform", `the schema file ${file} does not contain valid JSON`, { cause });
  }
  session.set(SCHEMA, schema);
  return schema;
}

/** Does not read the schema file, which may exist only on the deployment machine. */
function check(settings: TransformSettings, context: CheckContext): readonly Diagnostic[] {
  const report = new Diagnostics();
  const { mapping, expression, schema, schema_file } = settings;
  if (schema != null && schema_file != null)
    report.all.push(
      diagnosticOf(
        [],
        invalidConfig("transform", "transform.schema and transform.schema_file are mutually exclusive", {
          hint: "keep one of them",
        }),
      ),
    );
  for (const [key, rule] of Object.entries(mapping ?? {})) report.attempt(["mapping", key], () => checkRule(key, rule));
  if (expression != null)
    report.attempt(["expression"], () => expressionsOf(context).evaluator(expression, { lenient: settings.lenient }));
  if (schema != null) {
    report.attempt(["schema"], () => {
      const { ignored } = compileSchema(toJsonValue(schema), optionsOf(settings));
      if (ignored.length > 0) report.noEffect("schema", describeIgnored(ignored), undefined, "note");
    });
  }
  return report.all;
}

function describeIgnored(keywords: readonly string[]): string {
  return `the schema has unsupported keywords: ${keywords.join(", ")} will not be checked`;
}

function optionsOf({ coerce, apply_defaults, coerce_empty_as_null }: TransformSettings): SchemaOptions {
  return {
    coerce: coerce ?? true,
    applyDefaults: apply_defaults ?? true,
    emptyAsNull: coerce_empty_as_null ?? false,
  };
}
