import { VALUES_PER_CONTAINER } from "@mqb/json";
import avro from "avsc";

/** The parts of avsc's reader that are used here. They are not public; a test fails if they change. */
interface Tap {
  readLong(): number;
}
interface Readable {
  _read(tap: Tap): unknown;
}

/**
 * Returns a `typeHook` whose array types call `reserve` with the size of each block before they read it. avsc allocates
 * and loops by that size without checking it, so a few corrupt bytes could exhaust the memory.
 */
export function limitItems(reserve: (count: number, valuesPerItem: number) => void): avro.ForSchemaOptions["typeHook"] {
  return (schema, options) => {
    if ((schema as { type?: unknown }).type !== "array") return undefined;
    const type = new avro.types.ArrayType(schema as avro.Schema, options);
    const items = type.itemsType as unknown as Readable;
    // Computed at the first read, because a recursive type is incomplete until then.
    let valuesPerItem: number | undefined;
    const read = (tap: Tap): unknown[] => {
      const values: unknown[] = [];
      for (let count = tap.readLong(); count !== 0; count = tap.readLong()) {
        // A negative count is followed by the size of the block in bytes.
        if (count < 0) tap.readLong();
        reserve(Math.abs(count), (valuesPerItem ??= valuesOf(type.itemsType, new Set())));
        for (let i = Math.abs(count); i > 0; i--) values.push(items._read(tap));
      }
      return values;
    };
    // Types are frozen.
    return Object.create(type, { _read: { value: read } }) as avro.Type;
  };
}

/** The values that reading a type builds, without the items of its arrays. A union counts as its largest branch. */
function valuesOf(type: avro.Type, seen: Set<avro.Type>): number {
  // Each named type is counted once, because a schema can repeat them exponentially often, or recursively.
  if (type instanceof avro.types.RecordType && seen.has(type)) return VALUES_PER_CONTAINER;
  seen.add(type);

  const inner = (child: avro.Type): number => valuesOf(child, seen);
  if (type instanceof avro.types.WrappedUnionType) return Math.max(1, ...type.types.map(inner));
  if (!(type instanceof avro.types.RecordType)) return 1;

  const fields = type.fields.reduce((sum, field) => sum + inner(field.type), 0);
  // A record with the one field `value` only wraps an item or a branch, and is no object in JSON.
  return type.fields[0]?.name === "value" ? fields : fields + VALUES_PER_CONTAINER;
}
