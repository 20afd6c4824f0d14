import { asBuffer, defineErrors, errorRow, type MqbError } from "@mqb/core/plugin";

const LARGER_HEAP = "the limit grows with the heap: raise it with NODE_OPTIONS=--max-old-space-size=MEGABYTES";

/** JSON errors. They contain offsets, but never payload data. */
export const jsonErrors = defineErrors("MQB_JSON", {
  MALFORMED: errorRow<{ offset: number; expected: string }>({
    kind: "permanent",
    message: (p) => `not JSON: ${p.expected} expected at byte ${p.offset}`,
  }),
  ILL_FORMED_UTF8: errorRow<Record<string, never>>({
    kind: "permanent",
    message: () => "not JSON: the bytes are not UTF-8",
  }),
  SCHEMA_REGISTRY_FRAMING: errorRow<{ id: number }>({
    kind: "permanent",
    message: (p) =>
      `the payload is not JSON: it appears to have Confluent schema registry framing (schema id ${p.id}), which the schema_registry middleware decodes`,
    hint: "install @mqb/schema-registry and add schema_registry, with the registry's url, as the source's first step",
  }),
  TOO_DEEP: errorRow<{ limit: number }>({
    kind: "permanent",
    message: (p) => `the JSON nests deeper than the limit of ${p.limit} levels`,
    hint: "have the sender flatten it, or send the nested part as a string",
  }),
  TOO_LARGE: errorRow<{ size: number; limit: number }>({
    kind: "permanent",
    message: (p) => `the JSON has ${p.size} bytes, more than the limit of ${p.limit}`,
    hint: LARGER_HEAP,
  }),
  TOO_MANY_VALUES: errorRow<{ limit: number }>({
    kind: "permanent",
    message: (p) => `the message has more than the limit of ${p.limit} values`,
    hint: LARGER_HEAP,
  }),
  DUPLICATE_KEY: errorRow<{ offset: number }>({
    kind: "permanent",
    message: (p) => `duplicate key at byte ${p.offset} of the JSON`,
  }),
  PATH: errorRow<{ path: string; reason: string }>({
    kind: "config",
    message: (p) => `"${p.path}" is not a valid field path: ${p.reason}`,
    hint: "write field, a.b or items[0], optionally prefixed with $.",
  }),
});

/**
 * Returns a specific error for a payload that is not JSON because a schema registry serializer wrote it, and otherwise
 * `undefined`. Such a payload starts with a zero byte and a 32-bit schema id.
 */
export function framingError(payload: Uint8Array): MqbError | undefined {
  if (payload.length <= 5 || payload[0] !== 0 || payload[1] !== 0) return undefined;
  return jsonErrors.SCHEMA_REGISTRY_FRAMING({ id: asBuffer(payload).readUInt32BE(1) });
}
