import {
  CLOSE_OBJECT,
  collectBytes,
  COLON,
  COMMA,
  FieldKind,
  isLimitError,
  JsonIndex,
  NO_NODE,
  OPEN_OBJECT,
  ROOT_NODE,
  writeCompact,
  writeJson,
  writeString,
} from "@mqb/json";
import {
  batchStage,
  defineMiddleware,
  field,
  Message,
  type MessageBatch,
  type MiddlewareContext,
  type Stage,
  type StageResult,
} from "@mqb/sdk";
import { CHANGE_METADATA, InputTables, parseRowObject, type TableDescription } from "@mqb/sdk/tables";
import { BatchEditor, type ByteSink, ChangeStep, listsAllFields } from "@mqb/sdk/unstable";
import * as z from "zod";
import { NEEDS_JSON } from "./config.ts";
import { rejected } from "./errors.ts";
import { fieldsOf, omittedFields } from "./omitted.ts";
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
  unsafeBufferReuse: true,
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
  const flattener = new Flattener(separator);
  const flat = (payload: Uint8Array): Uint8Array =>
    collectBytes((out) => flattener.write(payload, 0, payload.length, out));
  const step = new ChangeStep(
    {
      name: "flatten",
      requiresKey: () => false,
      lostColumn: () => undefined,
      mapKey: (key) => fieldsOf(flat(writeJson(key))),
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

  function flattenEvent(received: Message): Message {
    const event = ChangeStep.complete(received);
    checkOmitted(event);
    return new Message(flat(event.payload), step.follow(event), event.id);
  }

  const editor = new BatchEditor();
  const run = (batch: MessageBatch): StageResult =>
    editor.run(batch, (index, bytes, start, end, out) => {
      // An empty payload is a tombstone, which must reach the sink.
      if (start === end) return undefined;

      const event = ChangeStep.isEvent(batch.metadata(index)) ? flattenEvent(batch.at(index)) : undefined;
      if (event) out.put(event.payload);
      else flattener.write(bytes, start, end, out);
      return event;
    });

  return {
    process(batch) {
      for (let index = 0; index < batch.length; index++)
        if (batch.metadata(index).has(CHANGE_METADATA.unchanged)) return tables.load(batch).then(() => run(batch));
      return run(batch);
    },
  };
}

/** Writes the flat form of documents. */
class Flattener {
  private readonly separator: string;
  private readonly index = new JsonIndex();

  constructor(separator: string) {
    this.separator = separator;
  }

  write(bytes: Uint8Array, start: number, end: number, out: ByteSink): void {
    try {
      this.index.read(bytes, start, end);
    } catch (cause) {
      throw isLimitError(cause) ? cause : rejected("flatten", "it requires a JSON object", { cause });
    }
    if (this.index.kind(ROOT_NODE) !== FieldKind.object) throw rejected("flatten", "it requires a JSON object");

    out.byte(OPEN_OBJECT);
    this.writeMembers(ROOT_NODE, "", new Set(), out);
    out.byte(CLOSE_OBJECT);
  }

  /** @param names The fields that are written so far. */
  private writeMembers(object: number, prefix: string, names: Set<string>, out: ByteSink): void {
    const { index } = this;
    // A repeated key has its first position and its last value, as in `JSON.parse`.
    const visited = index.hasDuplicates(object) ? new Set<string>() : undefined;

    for (let member = index.first(object); member !== NO_NODE; member = index.next(member)) {
      const key = index.key(member);
      if (visited?.has(key)) continue;
      visited?.add(key);

      const value = visited ? index.member(object, key) : member;
      if (index.kind(value) === FieldKind.object && index.first(value) !== NO_NODE)
        this.writeMembers(value, prefix + key + this.separator, names, out);
      else this.writeField(prefix + key, value, names, out);
    }
  }

  private writeField(name: string, value: number, names: Set<string>, out: ByteSink): void {
    const count = names.size;
    if (names.add(name).size === count) throw rejected("flatten", `two fields become "${name}"; set another separator`);

    if (count > 0) out.byte(COMMA);
    writeString(name, out);
    out.byte(COLON);
    writeCompact(this.index, value, out);
  }
}
