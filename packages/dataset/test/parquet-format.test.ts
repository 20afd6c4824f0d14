import { ParquetReader } from "@mqb/parquet";
import { batchOf, describeError, type InputCapabilities, Message, systemClock } from "@mqb/sdk";
import { type ChangeEvent, type ColumnType, type TableDescription, writeChangeEvent } from "@mqb/sdk/tables";
import { describe, expect, it } from "vitest";
import { withChangeColumns } from "../src/write/change-columns.ts";
import type { FileEncoder } from "../src/write/file-format.ts";
import { openParquetFormat } from "../src/write/parquet-format.ts";
import { parquetSchemaConfig } from "../src/write/parquet-rows.ts";

interface Setup {
  readonly schema?: Record<string, unknown>;
  readonly omit?: readonly string[];
  readonly state?: string | undefined;
  readonly tables?: readonly TableDescription[];
  readonly changes?: boolean;
}

async function open({ state, tables = [], changes = false, ...options }: Setup = {}) {
  const context = {
    clock: systemClock,
    routeInput: { changes } as InputCapabilities,
    describeInput: async (name?: string) => tables.filter((table) => name === undefined || table.name === name),
  };
  const format = await openParquetFormat({ compression: "none", ...options }, context, state);
  const files: string[][] = [];
  let encoder: FileEncoder | undefined;
  let chunks: Buffer[] = [];
  /** Completes the open file, and returns the rows of all files. */
  const finish = async () => {
    if (encoder) files.push(await rowsOf(Buffer.concat([...chunks, ...(await encoder.finish())])));
    [encoder, chunks] = [undefined, []];
    return files;
  };
  /** Returns the errors of the rejected messages. */
  const send = async (...rows: readonly (string | Message)[]) => {
    const prepared = await format.prepare(
      batchOf(rows.map((row) => (typeof row === "string" ? new Message(row) : row))),
    );
    const indices = Uint32Array.from(rows.keys()).filter((at) => !prepared.rejected.some(({ index }) => index === at));
    if (encoder?.accepts(prepared) === false) await finish();
    if (indices.length > 0) chunks.push(...(await (encoder ??= format.create()).append(prepared, indices)));
    for (const { error } of prepared.rejected) expect(error).toMatchObject({ kind: "permanent" });
    return prepared.rejected.map(({ error }) => describeError(error));
  };
  const drain = async () => void chunks.push(...(await encoder!.drain()));
  return { format, send, drain, finish, types: () => JSON.parse(format.state()!) as unknown };
}

async function rowsOf(file: Buffer): Promise<string[]> {
  const read = async (start: number, end: number) => file.subarray(start, end);
  const reader = await ParquetReader.open({ name: "test", size: file.length, read });
  const rows: string[] = [];
  while (rows.length < reader.rowCount)
    for (const row of (await reader.read(rows.length, 1000))!) rows.push(row.text());
  return rows;
}

function table(columns: Record<string, ColumnType>, name?: string): TableDescription {
  return {
    name,
    primaryKey: [],
    columns: Object.entries(columns).map(([name, type]) => ({ name, type, nullable: true })),
  };
}

const INT32 = { kind: "integer", bits: 32 } as const;
const STRING = { kind: "string" } as const;

describe("an inferred schema", () => {
  it("widens until the first row group is encoded", async () => {
    const { send, finish, types } = await open();
    await send('{"price":10,"note":null}');
    await send('{"price":10.4,"note":7}');
    expect(await finish()).toEqual([['{"price":10.0,"note":null}', '{"price":10.4,"note":7}']]);
    expect(types()).toEqual({ price: "double", note: "int64" });
  });

  it.each([
    ["1", "10.4", "int64: it is not an integer"],
    ["1", '"7"', "int64: it is not a number"],
    ["1", "9223372036854775808", "int64: it is out of range"],
    ["0.5", "9007199254740993", "double: it has more digits"],
    ["0.5", "1152921504606847000", "double: it has more digits"],
    ["0.5", "0.12345678901234567891", "double: it has more digits"],
    ["0.5", '"NaN"', "double: it is not a number"],
    ['"a"', "7", "string: it is not a string"],
    ['"a"', '"\\ud800"', "string: it is not valid Unicode"],
    ["true", "1", "boolean: it is not a boolean"],
    ["[1]", "1", "list<int64>: it is not an array"],
    ['{"a":1}', "[]", "struct: it is not an object"],
  ])("after %s and a restart, rejects only the message with %s", async (first, later, reason) => {
    const before = await open();
    await before.send(`{"v":${first}}`);
    const { send, finish, format } = await open({ state: before.format.state() });
    expect(await send(`{"new":1,"v":${later}}`, `{"v":${first}}`)).toEqual([
      expect.stringContaining(`the field "v" does not fit its type ${reason}`),
    ]);
    expect(await finish()).toEqual([[`{"v":${first}}`]]);
    expect(format.state()).toBe(before.format.state());
  });

  it.each([
    ["1", "1.0e2", "100"],
    ["0.5", "3", "3.0"],
    ["12345678901234567.5", "0.125", "0.125000000000000000"],
    ["[]", '[1,"a"]', '[1,"a"]'],
    ["{}", '{"a":1}', '{"a":1}'],
    ['{"a":null}', '{"a":"x"}', '{"a":"x"}'],
    ["null", '"x"', '"x"'],
  ])("after %s, takes %s", async (first, later, read) => {
    const { send, drain, finish } = await open();
    await send(`{"v":${first}}`);
    await drain();
    expect(await send(`{"v":${later}}`)).toEqual([]);
    expect((await finish())[0]![1]).toBe(`{"v":${read}}`);
  });

  it("starts a file for a new column or struct field, but not for a null, and keeps the order", async () => {
    const { send, drain, finish, format } = await open();
    await send('{"note":null,"id":1,"l":[{"a":1}]}');
    await drain();
    await send('{"id":2,"note":null,"l":[{"b":null}]}');
    await send('{"note":"x","id":3}');
    await drain();
    await send('{"l":[{"b":true,"a":2}],"a.b\\\\":1,"__proto__":2}');
    expect(await finish()).toEqual([
      ['{"id":1,"l":[{"a":1}]}', '{"id":2,"l":[{"a":null}]}'],
      ['{"id":3,"l":null,"note":"x"}'],
      ['{"id":null,"l":[{"a":2,"b":true}],"note":null,"a.b\\\\":1,"__proto__":2}'],
    ]);
    const next = await open({ state: format.state() });
    await next.send('{"__proto__":5,"id":4}');
    expect(await next.finish()).toEqual([['{"id":4,"l":null,"note":null,"a.b\\\\":null,"__proto__":5}']]);
  });

  it("rejects only the payloads that are not rows", async () => {
    const { send, finish } = await open();
    expect(await send("{}")).toEqual([expect.stringContaining("it has no fields")]);
    expect(await send('{"a":1}', "text", "[1]", '{"a":1,"a":2}', "{}")).toHaveLength(3);
    expect(await finish()).toEqual([['{"a":1}', '{"a":null}']]);
  });

  it("is merged with that of another writer, unless they disagree", async () => {
    const [first, second, third] = [await open(), await open(), await open()];
    await first.send('{"id":1,"a":"x"}');
    await second.send('{"b":true,"id":2}');
    await third.send('{"id":2.5}');
    const stored = second.format.state(first.format.state());
    expect(stored).toBe('{"id":"int64","a":"string","b":"boolean"}');
    expect(first.format.state(stored)).toBe(stored);
    expect(await first.send('{"b":1}')).toHaveLength(1);
    expect(() => third.format.state(stored)).toThrow(expect.objectContaining({ kind: "connection" }));
  });
});

describe("a declared schema", () => {
  it.each([
    ["timestamp", '"2024-01-02T05:04:05.5+02:00"', '"2024-01-02T03:04:05.500Z"', '"2024-01-02T03:04:05.1234567Z"'],
    [
      "local_timestamp(9)",
      '"2024-01-02 03:04:05.123456789"',
      '"2024-01-02T03:04:05.123456789"',
      '"2024-01-02T03:04:05Z"',
    ],
    ["date", '"2024-02-29"', '"2024-02-29"', '"2023-02-29"'],
    ["time", '"23:59"', '"23:59:00"', '"25:00:00"'],
    ["DECIMAL(4, 2)", '"10.5"', "10.50", "10.555"],
    ["decimal(4,2)", "1e1", "10.00", "100"],
    ["int16", '"-7"', "-7", "32768"],
    ["double", '"1.5"', "1.5", '"9007199254740993"'],
    ["float32", "0.1", "0.1", "0.123456789"],
    ["boolean", '"true"', "true", '"maybe"'],
    ["string", "1.50", '"1.50"', "[1]"],
    ["binary", '"00FF"', '"00ff"', '"xyz"'],
    ["uuid", '"0190B7C4-1111-7222-8333-444455556666"', '"0190b7c4-1111-7222-8333-444455556666"', '"0190"'],
    ["list<date>", '["2024-01-02",null]', '["2024-01-02",null]', '["soon"]'],
    [[{ n: "int8" }], '[{"n":"1","other":"x"}]', '[{"n":1,"other":"x"}]', '[{"n":300}]'],
  ])("converts values to %j, and rejects those that it would change", async (type, written, read, invalid) => {
    const { send, finish } = await open({ schema: { v: type } });
    expect(await send(`{"id":1,"v":${written}}`, `{"id":2,"v":${invalid}}`)).toEqual([
      expect.stringContaining('the field "v'),
    ]);
    expect(await finish()).toEqual([[`{"id":1,"v":${read}}`]]);
  });

  it("converts CSV cells, and omits partition fields", async () => {
    const schema = { n: "int", "o.at": "date", day: "date" };
    const tables = [{ ...table({}), fields: ["s", "n", "o", "day"], untyped: true }];
    const { send, finish, types } = await open({ schema, tables, omit: ["day"] });
    await send('{"s":"","n":"","o":"{\\"at\\":\\"2024-01-02\\"}","day":"x"}');
    expect(await finish()).toEqual([['{"s":"","n":null,"o":{"at":"2024-01-02"}}']]);
    expect(types()).toEqual({ s: "string", n: "int64", o: { at: "date" } });
  });

  it("must not contradict the stored one", async () => {
    const opening = open({ schema: { o: { n: "double" } }, state: '{"o":{"n":"int64"}}' });
    const message = expect.stringContaining('"o.n" as double, but the existing data has int64') as string;
    await expect(opening).rejects.toMatchObject({ kind: "config", message });
  });

  it.each(["decimal", "decimal(39,0)", "int7", "timestamp(10)", "list<>", 5, [], {}])(
    "cannot have the type %j",
    (type) => {
      expect(parquetSchemaConfig.safeParse({ v: type }).error?.message).toContain('the field \\"v\\"');
    },
  );
});

describe("a described schema", () => {
  it("has every column, and is completed by inference", async () => {
    const columns = {
      id: INT32,
      at: { kind: "timestamp", precision: 6, utc: true },
      sum: { kind: "decimal" },
      bytes: { kind: "binary", latin1: true },
      doc: { kind: "json", serialized: true },
    } as const;
    const { send, finish, types } = await open({ tables: [table(columns)] });
    await send('{"extra":1,"id":1,"sum":"1.5","bytes":"\\u0000ÿ","doc":"[1]"}');
    expect(await finish()).toEqual([
      ['{"id":1,"at":null,"sum":1.500000000000000000,"bytes":"00ff","doc":[1],"extra":1}'],
    ]);
    expect(types()).toEqual({
      id: "int32",
      at: "timestamp(6)",
      sum: "decimal(38,18)",
      bytes: "binary",
      doc: "json",
      extra: "int64",
    });
  });

  it.each<[stored: string, now: ColumnType, value: string, fits: boolean]>([
    ["int32", { kind: "integer", bits: 64 }, '"7"', true],
    ["int32", { kind: "integer", bits: 64 }, "4294967296", false],
    ["int32", STRING, '"007"', false],
    ["binary", STRING, '"cafe"', false],
    ["timestamp", { kind: "timestamp", precision: 6, utc: false }, '"2024-01-02 03:04:05"', false],
  ])("keeps %s when the column becomes %j (%s)", async (stored, now, value, fits) => {
    const { send } = await open({ state: `{"v":"${stored}"}`, tables: [table({ v: now })] });
    expect(await send(`{"v":${value}}`)).toHaveLength(fits ? 0 : 1);
  });
});

describe("change events", () => {
  function event(row: string, change: ChangeEvent): Message {
    const metadata = new Map<string, string>();
    writeChangeEvent(metadata, { table: "t", ...change });
    return new Message(row, metadata);
  }
  const events = [
    event('{"id":1,"v":null}', { operation: "update", order: "1" }),
    event('{"id":3}', { operation: "update", order: "2", unchanged: ["v"], previousKey: '{"id":1}' }),
    event('{"id":2}', { operation: "delete", order: "3" }),
    event("{}", { operation: "truncate", order: "4" }),
  ];

  it("can be told apart", async () => {
    const { send, finish } = await open({ changes: true, tables: [table({ id: INT32, v: STRING }, "t")] });
    await send(...events);
    const rows = (await finish())[0]!.map((row) => JSON.parse(row) as object);
    expect(Object.keys(rows[0]!).join()).toBe(
      "id,v,_mqb_operation,_mqb_position,_mqb_table,_mqb_unchanged,_mqb_previous_key",
    );
    expect(rows.map(Object.values)).toEqual([
      [1, null, "update", "1", "t", null, null],
      [3, null, "update", "2", "t", ["v"], '{"id":1}'],
      [2, null, "delete", "3", "t", null, null],
      [null, null, "truncate", "4", "t", null, null],
    ]);
  });

  it("get no columns from an input that does not declare changes", async () => {
    const { send, finish } = await open();
    await send(events[2]!);
    expect(await finish()).toEqual([['{"id":2}']]);
  });

  it("keep source columns with the same names", () => {
    const batch = batchOf([event('{"_MQB_operation":1,"__mqb_operation":2}', { operation: "insert" })]);
    expect(JSON.parse(withChangeColumns(batch).at(0).text())).toMatchObject({
      __MQB_operation: 1,
      ___mqb_operation: 2,
      _mqb_operation: "insert",
    });
  });

  it("of tables that disagree on a column keep their values", async () => {
    const tables = [table({ id: INT32 }, "t"), table({ id: STRING }, "u")];
    const { send, types } = await open({ changes: true, tables });
    await send(event('{"id":7}', { operation: "insert" }), event('{"id":"007"}', { operation: "insert", table: "u" }));
    expect(types()).toMatchObject({ id: "json" });
  });
});
