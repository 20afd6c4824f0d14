import { silentLogger } from "@mqb/core";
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
  readonly prefix?: readonly string[];
  readonly eventTime?: string;
  readonly changes?: boolean;
}

async function open({ state, prefix, tables = [], changes = false, ...options }: Setup = {}) {
  const warnings: string[] = [];
  const context = {
    log: { ...silentLogger, warn: (text: string) => void warnings.push(text) },
    clock: systemClock,
    routeInput: { changes } as InputCapabilities,
    tables: {
      describeInput: async (name?: string) => tables.filter((table) => name === undefined || table.name === name),
      peekInput: prefix && (async () => [batchOf(prefix.map((row) => new Message(row)))]),
      receives: "some" as const,
    },
  };
  const defaults = { compression: "none", target: "lake", infer_types: true } as const;
  const format = await openParquetFormat({ ...defaults, ...options }, context, state);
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
  return { format, warnings, send, drain, finish, types: () => JSON.parse(format.state()!) as unknown };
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

  it("takes the types of CSV cells from the prefix, and rescues a later misfit", async () => {
    const prefix = [
      '{"n":"1","zip":"12345","on":"TRUE","day":""}',
      '{"n":".5","zip":"01234","on":"false","day":"2024-02-29"}',
    ];
    const { send, drain, finish, types } = await open({ prefix, tables: [{ ...table({}), untyped: true }] });
    await send(prefix[0]!);
    await drain();
    await send(prefix[1]!, '{"n":"007"}');
    expect((await finish()).flat()).toEqual([
      '{"n":1.0,"zip":"12345","on":true,"day":null}',
      '{"n":0.5,"zip":"01234","on":false,"day":"2024-02-29","_mqb_rescued":null}',
      '{"n":null,"zip":null,"on":null,"day":null,"_mqb_rescued":{"n":"007"}}',
    ]);
    expect(types()).toMatchObject({ n: "double", zip: "string", on: "boolean", day: "date" });
  });

  it.each([
    ["1", "10.4", "double", "10.4"],
    ["1", "9223372036854775808", "decimal(38,0)", "9223372036854775808"],
    ["9007199254740993", "10.4", "decimal(38,18)", "10.400000000000000000"],
    ['[{"a":1}]', '[{"a":0.5}]', [{ a: "double" }], '[{"a":0.5}]'],
    ["[]", '["a"]', ["string"], '["a"]'],
  ])("after %s and a restart, starts a wider file for %s", async (first, later, type, read) => {
    const before = await open();
    await before.send('{"v":null}', `{"v":${first}}`);
    const { send, drain, finish, types, warnings } = await open({ state: before.format.state() });
    await send("{}");
    await drain();
    await send(`{"v":${later}}`);
    expect(await finish()).toEqual([['{"v":null}'], [`{"v":${read}}`]]);
    expect([types(), warnings]).toEqual([{ v: type }, []]);
  });

  it.each([
    ["1", '"7"'],
    ["0.5", "9007199254740993"],
    ["0.5", "1152921504606847000"],
    ["0.5", "0.12345678901234567891"],
    ["9223372036854775808", "0.5"],
    ["0.5", '"NaN"'],
    ['"a"', '{"a":1}'],
    ['"a"', '"\\ud800"'],
    ['"2024-01-02"', '""'],
    ['"2024-01-02T03:04:05Z"', '"2024-01-02T03:04:05"'],
    ['"2024-01-02T03:04:05"', '"2024-01-02 03:04:05 UTC"'],
    ['"2024-01-02T03:04:05"', '"2024-01-02"'],
    ["true", "1"],
    ["[1]", "1"],
    ['{"a":1}', "[]"],
    ['{"a":1,"l":[1]}', '{"a":2,"l":[3,"x"]}', '{"a":2,"l":[3,null]}', '{"l":[null,"x"]}'],
  ])("after %s and a restart, rescues %s with one warning", async (first, later, kept = "null", rescued = later) => {
    const before = await open();
    await before.send(`{"v":${first}}`);
    const { send, finish, warnings } = await open({ state: before.format.state() });
    expect(await send(`{"v":${first}}`, `{"v":${later}}`, `{"v":${later}}`)).toEqual([]);
    const row = `{"v":${kept},"_mqb_rescued":{"v":${rescued}}}`;
    expect(await finish()).toEqual([[`{"v":${first},"_mqb_rescued":null}`, row, row]]);
    expect(warnings).toEqual([expect.stringContaining('the field "v')]);
  });

  it("does not let a sender write the rescue column", async () => {
    const { send, finish } = await open({ state: '{"v":"int64","_mqb_rescued":"json"}' });
    await send('{"v":1}', '{"_mqb_rescued":2}', '{"__mqb_rescued":3}', '{"\\u005fMQB_rescued":4}');
    expect((await finish())[0]!.slice(1).map((row) => JSON.parse(row) as object)).toMatchObject([
      { _mqb_rescued: null, __mqb_rescued: 2 },
      { _mqb_rescued: null, ___mqb_rescued: 3 },
      { _mqb_rescued: null, __MQB_rescued: 4 },
    ]);
  });

  it("rescues the keys of an object that has too many", async () => {
    const { send, finish, warnings } = await open({ state: '{"cart":{"sku0":"int64"}}' });
    const cart = Object.fromEntries(Array.from({ length: 5000 }, (_, n) => [`sku${n}`, n]));
    expect(await send(JSON.stringify({ cart }))).toEqual([]);
    const row = JSON.parse((await finish())[0]![0]!) as { cart: object; _mqb_rescued: { cart: object } };
    expect(Object.keys(row.cart)).toHaveLength(256);
    expect({ ...row.cart, ...row._mqb_rescued.cart }).toEqual(cart);
    expect(warnings).toEqual([expect.stringContaining('"cart.*"')]);
  });

  it.each(["", "name\0x"])("keeps the key %j out of structs", async (key) => {
    const odd = { u: { [key]: 1 }, l: [{ [key]: 1 }] };
    const later = await open({ state: '{"u":{"name":"string"},"l":[{"name":"string"}]}' });
    await later.send(JSON.stringify(odd));
    const rescued = { u: { name: null }, l: [{ name: null }], _mqb_rescued: odd };
    expect(await later.finish()).toEqual([[JSON.stringify(rescued)]]);

    const first = await open();
    await first.send(JSON.stringify(odd));
    expect(await first.finish()).toEqual([[JSON.stringify(odd)]]);
    expect(first.types()).toEqual({ u: "json", l: ["json"] });
  });

  it("rescues a top-level key that is empty or has NUL, but not one in another case", async () => {
    const { send, finish } = await open({ state: '{"a":"int64"}', tables: [table({ "": INT32 })] });
    await send('{"A":1,"":2,"a\\u0000":3}');
    expect(await finish()).toEqual([['{"a":null,"A":1,"_mqb_rescued":{"":2,"a\\u0000":3}}']]);
  });

  it.each([
    ['"2026-01-02T02:00:00+02:00"', "2026-01-02T00:00:00Z", false],
    ['"2026-01-02 00:00:00"', "2026-01-02T00:00:00Z", false],
    ['"2026-01-02 00:00:00 UTC"', "2026-01-02T00:00:00Z", false],
    ['"20260102T000000Z"', "2026-01-02T00:00:00Z", false],
    ['"2026-01-02"', "2026-01-02T00:00:00Z", false],
    ['"9999-12-31"', "9999-12-31T00:00:00Z", false],
    ['"2026-01-02T00:00:00.1234560Z"', "2026-01-02T00:00:00.123456Z", false],
    ['"2026-01-02T02:00:00.1234567+02:00"', "2026-01-02T00:00:00.123456Z", true],
    ["1767312000.5", "2026-01-02T00:00:00.500Z", false],
    ["1767312000123", "2026-01-02T00:00:00.123Z", false],
    ["1767312000123456789", "2026-01-02T00:00:00.123456Z", true],
    ["-0.0000000001", "1969-12-31T23:59:59.999999Z", true],
    ["1e-99", "1970-01-01T00:00:00Z", true],
    ["1e-999999999", null, true],
    ['""', null, true],
    ['"2026-02-30T00:00:00Z"', null, true],
  ])("stores the partition time %s as a timestamp", async (written, read, isRescued) => {
    for (const eventTime of ["at", "h.at"]) {
      const member = (value: string) => (eventTime === "at" ? `"at":${value}` : `"h":{"at":${value}}`);
      const rescued = isRescued ? `,"_mqb_rescued":{${member(written)}}` : "";
      const { send, finish, format } = await open({ eventTime });
      // The type is open in the first file, and fixed in the second.
      for (const file of [0, 1]) {
        await send(`{${member('"2026-01-01T00:00:00Z"')}}`, `{${member(written)}}`);
        expect((await finish())[file]![1]).toBe(`{${member(JSON.stringify(read))}${rescued}}`);
      }
      expect(format.state()).toContain(member('"timestamp(6)"'));
    }
  });

  it("rescues an exact partition time together with other values", async () => {
    const { send, finish } = await open({ eventTime: "h.at", state: '{"h":{"n":"int64"}}' });
    const row = '{"h":{"n":"x","at":"2026-01-02T10:00:00.1234567Z"}}';
    await send(row);
    expect(await finish()).toEqual([[`{"h":{"n":null,"at":"2026-01-02T10:00:00.123456Z"},"_mqb_rescued":${row}}`]]);
  });

  it.each([
    ["1", "1.0e2", "100"],
    ["0.5", "3", "3.0"],
    ["12345678901234567.5", "0.125", "0.125000000000000000"],
    ['"a"', "7.50", '"7.50"'],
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
    expect(await send(new Message(Buffer.from('{"a":"\xff"}', "latin1")))).toHaveLength(1);
    expect(await finish()).toEqual([['{"a":1}', '{"a":null}']]);
  });

  it("is merged with that of another writer, unless they disagree", async () => {
    const [first, second, third] = [await open(), await open(), await open()];
    await first.send('{"id":1,"a":"x"}');
    await second.send('{"b":true,"id":2}');
    await third.send('{"id":"x"}');
    const stored = second.format.state(first.format.state());
    expect(stored).toBe('{"id":"int64","a":"string","b":"boolean"}');
    expect(first.format.state(stored)).toBe(stored);
    await first.send('{"b":1}');
    expect(first.warnings).toHaveLength(1);
    expect(() => third.format.state(stored)).toThrow(expect.objectContaining({ kind: "connection" }));
  });

  it("takes over the wider number of another writer, unless readers would round its own", async () => {
    const state = '{"v":"int64"}';
    const [small, large] = [await open({ state }), await open({ state })];
    await small.send('{"v":1}');
    await large.send('{"v":1}', '{"v":9007199254740993}');
    expect(small.format.state('{"v":"double"}')).toBe('{"v":"double"}');
    expect(await small.finish()).toEqual([['{"v":1.0}']]);
    for (const unite of [() => large.format.state('{"v":"double"}'), () => small.format.state(large.format.state())])
      expect(unite).toThrow(expect.objectContaining({ kind: "connection" }));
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
    ["local_timestamp", '"2024-01-02"', '"2024-01-02T00:00:00"', '"2024-01-02 03:04:05 utc"'],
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

  it("can widen a stored number", async () => {
    const { types } = await open({ schema: { n: "double" }, state: '{"n":"int64"}' });
    expect(types()).toEqual({ n: "double" });
  });

  it.each([
    ["int64", "string"],
    ["int64", "int32"],
    ["int64 beyond 2^53", "double"],
  ])("cannot change a stored %s to %s", async (stored, type) => {
    const opening = open({ schema: { o: { n: type } }, state: `{"o":{"n":"${stored}"}}` });
    const message = expect.stringContaining(`"o.n" as ${type}, but the existing data has int64`) as string;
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

  it.each<[stored: string, now: ColumnType, value: string, next: string]>([
    ["int32", { kind: "integer", bits: 64 }, '"7"', "int32"],
    ["int32", { kind: "integer", bits: 64 }, "4294967296", "int64"],
    ["int32", { kind: "float", bits: 64 }, "2.5", "double"],
    ["decimal(8,2)", { kind: "decimal", precision: 12, scale: 4 }, '"1.2345"', "decimal(12,4)"],
    ["decimal(8,2)", { kind: "decimal" }, '"1.2345"', "decimal(38,18)"],
    ["decimal(8,2)", { kind: "decimal", precision: 8, scale: 2 }, '"1.2345"', "decimal(38,18)"],
    ["decimal(38,2)", { kind: "decimal", precision: 38, scale: 4 }, '"1.2345"', "rescued"],
    ["int32", STRING, '"007"', "rescued"],
    ["binary", STRING, '"cafe"', "rescued"],
    ["timestamp(6)", { kind: "timestamp", precision: 6, utc: false }, '"2024-01-02 03:04:05"', "rescued"],
  ])("when %s becomes %j, %s is %s", async (stored, now, value, next) => {
    const { send, types } = await open({ state: `{"v":"${stored}"}`, tables: [table({ v: now })] });
    expect(await send("{}", `{"v":${value}}`)).toEqual([]);
    expect(types()).toEqual(next === "rescued" ? { v: stored, _mqb_rescued: "json" } : { v: next });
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
    expect(types()).toMatchObject({ id: "string" });
  });
});
