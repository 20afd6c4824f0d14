import type {} from "@mqb/core/unstable";
import { describe, expect, it } from "vitest";
import { decodeAll, decoder, type Options, payloads } from "./support.ts";

const csv = (input: string, options: Options = {}) => payloads(decodeAll(input, { format: "csv", ...options }));

describe("CSV rows", () => {
  it("become objects of strings under the header's names", () => {
    expect(csv('id,name\n1,"a, ""b"""\n')).toEqual(['{"id":"1","name":"a, \\"b\\""}']);
  });

  it("may span lines and chunks", () => {
    const input = 'id,name\r\n1,"two\r\nlines"\r\n2,x\r\n';
    for (let size = 1; size < input.length; size++) {
      expect(payloads(decodeAll(input, { format: "csv" }, size)), `${size}`).toEqual([
        '{"id":"1","name":"two\\r\\nlines"}',
        '{"id":"2","name":"x"}',
      ]);
    }
  });

  it("preserve whitespace", () => {
    expect(csv("a,b\n x , y\n")).toEqual(['{"a":" x ","b":" y"}']);
  });

  it("treat column names such as __proto__ as ordinary", () => {
    expect(csv("id,__proto__,__proto__,constructor,toString\n1,a,b,c,d\n")).toEqual([
      '{"id":"1","__proto__":"a","__proto___2":"b","constructor":"c","toString":"d"}',
    ]);
    expect(({} as Record<string, unknown>)["polluted"]).toBeUndefined();
  });

  it("make equal names unique", () => {
    expect(csv("id,amount,amount\n1,10,20\n")).toEqual(['{"id":"1","amount":"10","amount_2":"20"}']);
    expect(csv("id,,\n1,a,b\n", { csv: { header: true } })).toEqual(['{"id":"1","":"a","_2":"b"}']);
  });

  it("support a backslash escape", () => {
    expect(csv('a\n"he said \\"hi\\""\n', { csv: { escape: "\\" } })).toEqual(['{"a":"he said \\"hi\\""}']);
  });

  it("with too few or too many fields are reported with on_ragged: warn", () => {
    const reported: string[] = [];
    const rows = csv("a;b\n1\n2\n3;4;5\n", {
      csv: { separator: ";", on_ragged: "warn" },
      onRagged: ({ kind }) => reported.push(kind),
    });
    expect(rows).toEqual(['{"a":"1","b":""}', '{"a":"2","b":""}', '{"a":"3","b":"4"}']);
    expect(reported).toEqual(["short", "long"]);
  });

  it("with too many fields fail after the preceding rows", () => {
    const reader = decoder({ format: "csv" });
    reader.feed(Buffer.from("a,b\n1,2\n3,4\n5,6,7\n8,9\n"));
    expect(reader.take(10)!.batch.length).toBe(2);
    expect(() => reader.take(10)).toThrow(
      expect.objectContaining({
        message: "in.dat, byte 12 (line 4): the row has 3 fields, the header 2",
        hint: expect.stringContaining("csv.on_ragged=warn"),
      }),
    );
  });

  it("with an unclosed quote fail with its location", () => {
    expect(() => csv('a,b\n1,2\n"open,x\n')).toThrow("in.dat, byte 8 (line 3): a quoted field begins here");
  });

  it("with an oversize field fail with the line number", () => {
    const reader = decoder({ format: "csv", csv: { max_field_bytes: 100 } });
    reader.feed(Buffer.from(`a,b\n1,2\n"never closed,${"x".repeat(200)}`));
    expect(reader.take(10)!.batch.length).toBe(1);
    expect(() => reader.take(10)).toThrow(/line 3\): the quoted field that opens here is longer than 100 bytes/);
  });

  it.each(["\ufeffa\tb\n", "a,b\r\n1,2\r\n"])("in UTF-16 are rejected: %j", (text) => {
    expect(() => decodeAll(Buffer.from(text, "utf16le"), { format: "csv" })).toThrow(
      "(line 1): the line is not valid UTF-8",
    );
  });

  it("can be resumed after the header", () => {
    const input = "id;name\n1;a\n2;b\n";
    const first = decoder({ format: "csv", csv: { separator: "auto" } });
    first.feed(Buffer.from(input.slice(0, 12)));
    first.take(1);
    const { layout } = first;
    expect(csv(input.slice(12), { csv: { separator: "auto" }, layout, offset: 12 })).toEqual(['{"id":"2","name":"b"}']);
  });

  it("are stored contiguously as JSON lines", () => {
    const [decoded] = decodeAll("a\n1\n2\n", { format: "csv" });
    const { bytes, starts, ends, terminator } = decoded!.batch.unsafeSlab!;
    expect(bytes.subarray(starts[0], ends[1]! + terminator!.length).toString()).toBe('{"a":"1"}\n{"a":"2"}\n');
  });
});
