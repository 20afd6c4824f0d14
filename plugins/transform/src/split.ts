import {
  compileFields,
  depthError,
  FieldKind,
  isJsonArray,
  isJsonObject,
  type JsonPath,
  parsePath,
  peekJson,
} from "@mqb/json";
import { MAX_JSON_DEPTH, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import {
  asBuffer,
  batchStage,
  defineMiddleware,
  Diagnostics,
  eachMessage,
  field,
  integer,
  Message,
  type Stage,
} from "@mqb/sdk";
import { CHANGE_METADATA, withComputedFields } from "@mqb/sdk/tables";
import { ChangeStep, PartIdentity, SOURCE_PART } from "@mqb/sdk/unstable";
import * as z from "zod";
import { NEEDS_JSON } from "./config.ts";
import { rejected } from "./errors.ts";

const DEFAULT_MAX_PARTS = 100_000;

const splitSchema = z
  .strictObject({
    path: field(z.string(), "$", {
      description: "The array. `$` is the whole payload.",
      examples: ["items", "order.lines"],
    }),
    keep_parent: field(z.boolean(), false, {
      description: "Each part is the whole payload with one item in place of the array, instead of only the item.",
    }),
    rows_only: field(z.boolean(), false, {
      description:
        "Split only a payload that is an array of objects or several JSON lines, and pass any other unchanged. A copy from a listener or broker into a table, a collection, an index, CSV or Parquet does this by itself.",
    }),
    max_parts: field(integer(1, 2 ** 32 - 1), DEFAULT_MAX_PARTS, {
      description: "A message with more items is rejected.",
    }),
  })
  .meta({
    "x-mqb-order": NEEDS_JSON,
  });

/** The `split` options as a user writes them. */
export type SplitConfig = z.input<typeof splitSchema>;
type Settings = z.output<typeof splitSchema>;

/** Limits the copies that `keep_parent` creates of one payload. */
const MAX_EXPANDED_BYTES = 256 * 1024 * 1024;
const NULL = Buffer.from("null");
const LINE_FEED = 0x0a;
const OPEN_OBJECT = 0x7b;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;

export const split = defineMiddleware<Settings>({
  description: "Creates one message per item of a JSON array. The source is acknowledged after the last part",
  commands: {
    role: "split",
    examples: [
      {
        description: "Write each item of an array as a record",
        command: "mqb copy orders.jsonl 'items.jsonl|split?path=items'",
      },
    ],
  },
  schema: splitSchema,
  readOnly: true,
  ...batchStage((settings: Settings) => createStage(settings)),
  effects: ({ rows_only: rowsOnly }) => ({
    changeHazard: rowsOnly
      ? undefined
      : {
          reason: "creates several rows from one change, and no later change would delete them",
          remedy: "store the array, and expand it in the target",
        },
    writes: {
      payload: ["payload"],
      "metadata:mqb.split.index": ["payload"],
      "metadata:mqb.split.count": ["payload"],
      "metadata:mqb.split.parent_id": ["id"],
      [`metadata:${SOURCE_PART}`]: ["payload"],
    },
  }),
  describe(table, { path, keep_parent, rows_only }) {
    if (rows_only) return table;
    const [name] = stepsOf(path);
    if (!keep_parent || typeof name !== "string") return undefined;
    // The parts of a row share its key.
    return { ...withComputedFields(table, [name]), primaryKey: [], uniqueKeys: undefined };
  },
  check({ path, keep_parent, rows_only }) {
    const report = new Diagnostics();
    if ((stepsOf(path).length > 0 || keep_parent) && rows_only)
      report.error("rows_only", "rows_only cannot be combined with path or keep_parent");
    return report.all;
  },
});

function createStage(settings: Settings): Stage {
  const each = eachMessage(createSplitter(settings));
  if (!settings.rows_only) return each;
  return {
    process(batch, call) {
      for (let index = 0; index < batch.length; index++)
        if (mayHaveRows(batch.payload(index))) return each.process(batch, call);
      return { batch };
    },
  };
}

function mayHaveRows(payload: Uint8Array): boolean {
  return payload[0] !== OPEN_OBJECT || asBuffer(payload).includes(LINE_FEED);
}

/** Returns the objects of an array or of several JSON lines, or `undefined` for any other payload. */
function rowsOf(payload: Uint8Array, stack: Uint8Array): Uint8Array[] | undefined {
  const { length } = payload;
  const start = skipJsonWhitespace(payload, 0, length);
  const end = start < length ? scanJsonValue(payload, start, length, stack) : -1;
  if (end < 0) return undefined;
  const isArray = payload[start] === OPEN_ARRAY;
  if (isArray !== (skipJsonWhitespace(payload, end, length) === length)) return undefined;
  const rows: Uint8Array[] = [];
  const limit = isArray ? end - 1 : length;
  for (let at = skipJsonWhitespace(payload, start + Number(isArray), limit); at < limit; ) {
    const after = payload[at] === OPEN_OBJECT ? scanJsonValue(payload, at, limit, stack) : -1;
    if (after < 0) return undefined;
    rows.push(payload.subarray(at, after));
    // An array was validated, so a comma follows.
    at = skipJsonWhitespace(
      payload,
      Math.min(limit, skipJsonWhitespace(payload, after, limit) + Number(isArray)),
      limit,
    );
  }
  return rows;
}

/** `[*]` is optional, because a path continues in each item of an array on its way. */
function stepsOf(path: string): JsonPath {
  return parsePath(path.replace(/\[\*\](?=\.|$)/g, ""));
}

/** Names the top-level arrays of a payload, for an error. */
function arraysOf(payload: Uint8Array): string {
  const row = peekJson(payload);
  const names = isJsonObject(row) ? [...row].filter(([, value]) => isJsonArray(value)).map(([name]) => name) : [];
  return names.length === 0 ? "" : `; a path can start with these arrays: ${names.slice(0, 10).join(", ")}`;
}

function createSplitter({ path, keep_parent: keepParent, max_parts: maxParts, rows_only: rowsOnly }: Settings) {
  const steps = stepsOf(path);
  const finders = steps.length === 0 ? [compileFields([[]])] : steps.map((step) => compileFields([[step]]));
  const stack = new Uint8Array(MAX_JSON_DEPTH);
  const reject = (reason: string): Error => rejected("split", `cannot split the field ${path}: ${reason}`);

  function reasonAt(json: Uint8Array, depth: number): string {
    if (depth === finders.length) return "it is not an array";
    return `it is missing${depth === 0 ? arraysOf(json) : ""}`;
  }

  function payloadsOf({ payload }: Message): Uint8Array[] {
    const parts: Uint8Array[] = [];
    let copiedBytes = 0;

    function add(item: Uint8Array, before: Uint8Array[], after: Uint8Array[]): void {
      if (parts.length === maxParts) throw reject(`it has more than ${maxParts} items (max_parts)`);
      const part = keepParent ? Buffer.concat([...before, item, ...after]) : item;
      copiedBytes += part.length - item.length;
      if (copiedBytes > MAX_EXPANDED_BYTES)
        throw reject(`its parts would exceed ${MAX_EXPANDED_BYTES} bytes with keep_parent`);
      parts.push(part);
    }

    /** `before` and `after` are the text of the parents around `json`. */
    function visit(json: Uint8Array, depth: number, before: Uint8Array[], after: Uint8Array[]): void {
      const fields = finders[depth];
      if (fields && !fields.find(json, 0, json.length))
        throw depthError(json) ?? rejected("split", "it requires a valid JSON payload");
      if (fields && fields.kinds[0] !== FieldKind.absent) {
        const [start, end] = [fields.starts[0]!, fields.ends[0]!];
        visit(
          json.subarray(start, end),
          depth + 1,
          [...before, json.subarray(0, start)],
          [json.subarray(end), ...after],
        );
        return;
      }
      if (json[skipJsonWhitespace(json, 0, json.length)] !== OPEN_ARRAY || typeof steps[depth] === "number")
        throw reject(reasonAt(json, depth));
      visitItems(json, depth, before, after);
    }

    function visitItems(array: Uint8Array, depth: number, before: Uint8Array[], after: Uint8Array[]): void {
      const { length } = array;
      let at = skipJsonWhitespace(array, array.indexOf(OPEN_ARRAY) + 1, length);
      // As in a left join, a parent without items is kept.
      if (array[at] === CLOSE_ARRAY && keepParent) add(NULL, before, after);
      while (at < length && array[at] !== CLOSE_ARRAY) {
        const end = scanJsonValue(array, at, length, stack);
        if (depth < finders.length) visit(array.subarray(at, end), depth, before, after);
        else add(array.subarray(at, end), before, after);
        at = skipJsonWhitespace(array, skipJsonWhitespace(array, end, length) + 1, length);
      }
    }

    visit(payload, 0, [], []);
    return parts;
  }

  return (message: Message): Message[] => {
    // An empty payload is a tombstone, which must reach the sink.
    if (message.payload.length === 0) return [message];
    const payloads = rowsOnly ? rowsOf(message.payload, stack) : payloadsOf(message);
    if (!payloads) return [message];
    if (payloads.length > maxParts) throw reject(`it has more than ${maxParts} items (max_parts)`);
    const identity = new PartIdentity(message, path);
    const inherited = ChangeStep.mapRowKeys(message.metadata, () => undefined);
    return payloads.map((payload, index) => {
      const metadata = identity
        .metadata(index, inherited)
        .set("mqb.split.index", String(index))
        .set("mqb.split.count", String(payloads.length))
        .set("mqb.split.parent_id", message.id);
      // The old row has the fields that a part omits.
      metadata.delete(CHANGE_METADATA.oldRow);
      return new Message(payload, metadata, identity.id(index));
    });
  };
}
