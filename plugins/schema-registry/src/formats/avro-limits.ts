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
export function limitItems(reserve: (count: number) => void): avro.ForSchemaOptions["typeHook"] {
  return (schema, options) => {
    if ((schema as { type?: unknown }).type !== "array") return undefined;
    const type = new avro.types.ArrayType(schema as avro.Schema, options);
    const items = type.itemsType as unknown as Readable;
    const read = (tap: Tap): unknown[] => {
      const values: unknown[] = [];
      for (let count = tap.readLong(); count !== 0; count = tap.readLong()) {
        // A negative count is followed by the size of the block in bytes.
        if (count < 0) tap.readLong();
        reserve(Math.abs(count));
        for (let i = Math.abs(count); i > 0; i--) values.push(items._read(tap));
      }
      return values;
    };
    // Types are frozen.
    return Object.create(type, { _read: { value: read } }) as avro.Type;
  };
}
