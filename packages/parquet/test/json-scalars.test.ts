import { doubleText } from "@mqb/json";
import { BufferPool, GrowingBuffer } from "@mqb/sdk/unstable";
import { expect, it } from "vitest";
import { timestampWriter, timeWriter, type Writer, writeDate, writeDouble, writeInteger } from "../src/json-scalars.ts";
import { PageBudget, PageMemory } from "../src/page-budget.ts";
import { ByteArrays } from "../src/page-values.ts";
import { TextPool } from "../src/text-pool.ts";

const out = new GrowingBuffer();

function json<T>(write: Writer<T>, value: T): string {
  out.length = 0;
  write(value, out);
  return out.written().toString();
}

it("writes doubles of every length and size in their shortest form", () => {
  const values = [0, 0.1 + 0.2, Number.MIN_VALUE, Number.MAX_VALUE];
  for (const digits of ["10000000000000001", "99999999999999999", "21474836480123457", "50607080900012345"])
    for (let length = 1; length <= digits.length; length++)
      for (let exponent = -20; exponent < 12; exponent++) values.push(Number(`${digits.slice(0, length)}e${exponent}`));

  const signed = values.flatMap((value) => [value, -value]);
  expect(signed.map((value) => json(writeDouble, value))).toEqual(signed.map(doubleText));
});

it("writes all digits of an integer", () => {
  const values = [0n, 9n, 10n, -1n, 2n ** 31n - 1n, 2n ** 31n, 2n ** 53n + 1n, -(2n ** 63n), 2n ** 64n - 1n];
  expect(values.map((value) => json(writeInteger, value))).toEqual(values.map(String));
});

it("agrees with Date on each day of a 400-year cycle", () => {
  const days = Array.from({ length: 146_097 }, (_, index) => index - 70_000);
  const expected = (day: number): string => `"${new Date(day * 86_400_000).toISOString().slice(0, 10)}"`;
  expect(days.filter((day) => json(writeDate, day) !== expected(day))).toEqual([]);
});

it.each([
  [9, -1n, "1969-12-31T23:59:59.999999999Z"],
  [9, 1_000n, "1970-01-01T00:00:00.000001Z"],
  [9, 2n ** 63n - 1n, "2262-04-11T23:47:16.854775807Z"],
  [6, -86_400_000_000n, "1969-12-31T00:00:00Z"],
  [3, 2n ** 63n - 1n, "+292278994-08-17T07:12:55.807Z"],
  [3, -(2n ** 63n), "-292275055-05-16T16:47:04.192Z"],
])("writes the timestamp(%i) %s", (digits, ticks, text) => {
  expect(json(timestampWriter(digits, true), ticks)).toBe(`"${text}"`);
});

it("rejects a time outside the day", () => {
  expect(json(timeWriter(3), 86_400_000)).toBe('"24:00:00"');
  for (const ticks of [-1, 86_400_001]) expect(() => json(timeWriter(3), ticks)).toThrow(RangeError);
});

it("escapes strings as JSON.stringify does, and rejects invalid UTF-8", () => {
  const poolOf = (values: readonly Uint8Array[]): TextPool => {
    const bounds = new Uint32Array(values.length + 1);
    for (const [index, { length }] of values.entries()) bounds[index + 1] = bounds[index]! + length;
    const memory = new PageMemory(new PageBudget("orders.parquet", 1), new BufferPool());
    return new TextPool(new ByteArrays(Buffer.concat(values), bounds), memory);
  };
  const characters = Array.from({ length: 256 }, (_, code) => String.fromCharCode(code));
  const strings = ["", "\ufeff😀", "\ufeff\n", '"'.repeat(5000), characters.join(""), ...characters];
  for (const character of characters)
    for (const at of [0, 1, 2, 3]) strings.push(`${"abc".slice(0, at)}${character}defgh`);
  const pool = poolOf(strings.map((text) => Buffer.from(text)));

  expect(strings.map((_, id) => json(pool.write.bind(pool), id))).toEqual(strings.map((text) => JSON.stringify(text)));
  expect(() => poolOf([Uint8Array.of(0x0a, 0xc3)])).toThrow("UTF-8");
  expect(() => poolOf([Uint8Array.of(0x61, 0x61, 0x61, 0xc3)])).toThrow("UTF-8");
});
