import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { contentsOf, type System } from "../system.ts";
import { parse, type ScalarKind, type Value } from "../value.ts";

/** A value as parquet.py writes it. */
type Reported =
  | null
  | { kind: ScalarKind | "json"; text: string }
  | { kind: "array"; items: Reported[] }
  | { kind: "object"; fields: Fields };
type Fields = [string, Reported][];

function read(value: Reported): Value {
  if (value === null) return null;
  if (value.kind === "array") return { kind: "array", items: value.items.map(read) };
  return value.kind === "object" ? { kind: "object", fields: fieldsOf(value.fields) } : parse(value.kind, value.text);
}

function fieldsOf(fields: Fields): Map<string, Value> {
  return new Map(fields.map(([name, field]) => [name, read(field)]));
}

/** @param python An interpreter that has pyarrow. The types and values are Python expressions. */
export function parquet(python: string): System {
  return {
    name: "Parquet",
    page: "parquet.md",
    note: "Types and values are written as in pyarrow.",
    values: {
      "bool_()": ["True", "False"],
      "int8()": ["-128", "10"],
      "uint32()": ["4294967295"],
      "int64()": ["9007199254740993", "-9223372036854775808"],
      "uint64()": ["18446744073709551615"],
      "decimal128(10, 2)": ["Decimal('1.50')", "Decimal('-99999999.99')"],
      "decimal256(76, 40)": ["Decimal('0.1234567890123456789012345678901234567891')"],
      "float32()": ["0.1", "nan"],
      "float64()": ["0.1", "1e300", "-inf"],
      "string()": ["'é ✓ 🚀'", "''", "' a '", "'00ff'"],
      "binary()": ["b'\\x00\\xff'", "b''", "b'\\x10'", "b'ab'"],
      "binary(4)": ["b'abcd'"],
      "date32()": ["'2024-02-29'", "'0001-01-01'"],
      "time64('us')": ["11045678901"],
      "time64('ns')": ["11045123456789", "11045000000000"],
      "timestamp('ms')": ["'2024-01-02 03:04:05.678'", "'9999-12-31 23:59:59'"],
      "timestamp('us', 'UTC')": ["'2024-01-02 03:04:05.678901Z'", "'1969-12-31 23:59:59.999999Z'"],
      "timestamp('ns')": ["'2024-01-02 03:04:05.678901'"],
      "timestamp('ns', 'UTC')": ["'2024-01-02 03:04:05.123456789Z'", "'2024-01-02 03:04:05Z'"],
      "uuid()": ["UUID('a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11').bytes"],
      "json_()": [`'{"a":[1.50,null]}'`, `'"1"'`],
      "list_(int32())": ["[1, None, -3]", "[]"],
      "list_(binary())": ["[b'\\x00\\xff']"],
      "list_(timestamp('ns'))": ["[1704164645123456789]"],
      "list_(list_(string()))": ["[['a'], ['b', 'c']]"],
      "struct([('n', int32()), ('t', string())])": ["{'n': 1, 't': 'two'}"],
      "map_(string(), int32())": ["[('a', 1)]"],
    },
    targets: [],
    lacks: () => false,
    async open(_name, dir) {
      const script = fileURLToPath(new URL("parquet.py", import.meta.url));
      // -I keeps the script's folder out of the module path.
      const child = spawn(python, ["-I", script], { stdio: ["pipe", "pipe", "inherit"] });
      const replies = createInterface(child.stdout)[Symbol.asyncIterator]();
      const pathOf = (table: string): string => dir.file(`${table}.parquet`);
      const call = async (request: object): Promise<unknown> => {
        child.stdin.write(`${JSON.stringify(request)}\n`);
        const { result, error } = JSON.parse((await replies.next()).value as string) as Record<string, unknown>;
        if (error) throw new Error(String(error));
        return result;
      };
      const file = (table: string) => ({ file: { path: pathOf(table), format: "parquet" } });
      return {
        create: async () => {},
        insert: async (table, rows) => void (await call({ path: pathOf(table), rows })),
        async read(table) {
          const { types, rows } = (await call({ path: pathOf(table) })) as {
            types: [string, string][];
            rows: Fields[];
          };
          return contentsOf(new Map(types), rows.map(fieldsOf));
        },
        inputs: (table) => ({ file: file(table) }),
        output: (table) => ({ file: { ...file(table).file, infer_types: true } }),
        async [Symbol.asyncDispose]() {
          child.stdin.end();
          await once(child, "close");
        },
      };
    },
  };
}
