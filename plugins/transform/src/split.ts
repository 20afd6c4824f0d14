import { createHash } from "node:crypto";
import { compileFields, FieldKind, parsePath } from "@mqb/json";
import { MAX_JSON_DEPTH, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import {
  batchStage,
  CHANGE_METADATA,
  defineMiddleware,
  eachMessage,
  field,
  idFromBytes,
  integer,
  Message,
  SOURCE_PART,
  withComputedFields,
} from "@mqb/sdk";
import * as z from "zod";
import { NEEDS_JSON } from "./config.ts";
import { rejected } from "./errors.ts";

const splitSchema = z
  .strictObject({
    path: field(z.string(), "$", {
      description: "The array. `$` is the whole payload.",
      examples: ["items", "order.lines"],
    }),
    keep_parent: field(z.boolean(), false, {
      description: "Each part is the whole payload with one item in place of the array, instead of only the item.",
    }),
    max_parts: field(integer(1, 2 ** 32 - 1), 100_000, { description: "A message with more items is rejected." }),
  })
  .meta({ "x-mqb-sets": ["mqb.split.index", "mqb.split.count", "mqb.split.parent_id"], "x-mqb-order": NEEDS_JSON });

/** The `split` options as a user writes them. */
export type SplitConfig = z.input<typeof splitSchema>;
type Settings = z.output<typeof splitSchema>;

/** Metadata by which sinks deduplicate. Each part gets its index as a suffix. */
const IDENTITY_KEYS = ["mqb.id", CHANGE_METADATA.position, "Nats-Msg-Id"];
/** Limits the copies that `keep_parent` creates of one payload. */
const MAX_EXPANDED_BYTES = 256 * 1024 * 1024;
const CLOSE_ARRAY = 0x5d;

export const split = defineMiddleware<Settings>({
  description: "Creates one message per item of a JSON array. The source is acknowledged when all parts are",
  schema: splitSchema,
  readOnly: true,
  ...batchStage((settings: Settings) => eachMessage(createSplitter(settings))),
  effects: () => ({
    writes: {
      payload: ["payload"],
      "metadata:mqb.split.index": ["payload"],
      "metadata:mqb.split.count": ["payload"],
      "metadata:mqb.split.parent_id": ["id"],
      [`metadata:${SOURCE_PART}`]: ["payload"],
    },
  }),
  describe(table, { path, keep_parent }) {
    const [name] = parsePath(path);
    if (!keep_parent || typeof name !== "string") return undefined;
    // The parts of a row share its key.
    return { ...withComputedFields(table, [name]), primaryKey: [] };
  },
  check({ path }) {
    parsePath(path);
    return [];
  },
});

function createSplitter({ path, keep_parent: keepParent, max_parts: maxParts }: Settings) {
  const fields = compileFields([parsePath(path)]);
  const stack = new Uint8Array(MAX_JSON_DEPTH);
  const reject = (reason: string): Error => rejected("split", `cannot split the field ${path}: ${reason}`);

  function payloadsOf(message: Message): Uint8Array[] {
    const { payload } = message;
    if (!fields.find(payload, 0, payload.length)) throw rejected("split", "it requires a valid JSON payload");
    const { kinds, starts, ends } = fields;
    if (kinds[0] !== FieldKind.array)
      throw reject(kinds[0] === FieldKind.absent ? "it is missing" : "it is not an array");
    const [start, end] = [starts[0]!, ends[0]!];
    const items: Uint8Array[] = [];
    for (let at = skipJsonWhitespace(payload, start + 1, end); at < end && payload[at] !== CLOSE_ARRAY; ) {
      if (items.length === maxParts) throw reject(`it has more than ${maxParts} items (max_parts)`);
      const after = scanJsonValue(payload, at, end, stack);
      items.push(payload.subarray(at, after));
      at = skipJsonWhitespace(payload, skipJsonWhitespace(payload, after, end) + 1, end);
    }
    if (!keepParent) return items;
    const [before, rest] = [payload.subarray(0, start), payload.subarray(end)];
    if (items.length * (before.length + rest.length) > MAX_EXPANDED_BYTES)
      throw reject("its parts would exceed 256 MiB with keep_parent");
    // As in a left join, a parent without items is kept.
    return (items.length > 0 ? items : [Buffer.from("null")]).map((item) => Buffer.concat([before, item, rest]));
  }

  return (message: Message): Message[] => {
    // An empty payload is a tombstone, which must reach the sink.
    if (message.payload.length === 0) return [message];
    const payloads = payloadsOf(message);
    const id = partIdPrefix(message.id, path);
    return payloads.map((payload, index) => {
      const metadata = new Map(message.metadata)
        .set("mqb.split.index", String(index))
        .set("mqb.split.count", String(payloads.length))
        .set("mqb.split.parent_id", message.id);
      for (const key of IDENTITY_KEYS) if (metadata.has(key)) metadata.set(key, `${metadata.get(key)}#${index}`);
      // The old row has the fields that a part omits.
      metadata.delete(CHANGE_METADATA.oldRow);
      id.writeUInt32BE(index, 12);
      return new Message(payload, metadata, idFromBytes(id));
    });
  };
}

/** A version 8 UUID whose last four bytes are left for the index. */
function partIdPrefix(parent: string, path: string): Buffer {
  const id = createHash("sha256").update(`${parent} ${path}`).digest().subarray(0, 16);
  id[6] = (id[6]! & 0x0f) | 0x80;
  id[8] = (id[8]! & 0x3f) | 0x80;
  return id;
}
