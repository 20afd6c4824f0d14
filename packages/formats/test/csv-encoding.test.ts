import { batchOf, codeOf, Message } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { type CsvConfig, CsvEncoder, type CsvTarget, csvSettings } from "../src/index.ts";
import { decodeAll, written } from "./support.ts";

const LF = Buffer.from("\n");
const NEW: CsvTarget = { columns: undefined, empty: true };

function encode(objects: readonly unknown[], csv: CsvConfig = {}, target: CsvTarget = NEW, reported: unknown[] = []) {
  const encoder = new CsvEncoder({
    csv: csvSettings(csv),
    delimiter: LF,
    onDroppedField: (key) => reported.push(key),
  });
  const result = encoder.encode(
    batchOf(objects.map((item) => new Message(typeof item === "string" ? item : JSON.stringify(item)))),
    target,
  );
  return {
    text: written(result),
    rejected: result.rejected.map(({ index, error }) => [index, codeOf(error)]),
    columns: result.columns,
  };
}

describe("CSV rows", () => {
  it("follow a header with the first record's keys in order", () => {
    expect(
      encode([
        { z: 1, a: "x" },
        { a: "y", z: 2 },
      ]),
    ).toEqual({ text: "z,a\n1,x\n2,y\n", rejected: [], columns: ["z", "a"] });
  });

  it("follow the columns that the target has", () => {
    expect(encode([{ name: "b", id: 2 }], {}, { columns: ["id", "name"], empty: false }).text).toBe("2,b\n");
  });

  it.each<[string, readonly unknown[], CsvConfig, readonly string[]]>([
    ["another file's columns", [{ x: 1, y: 2 }], {}, ["a", "b"]],
    ["a header with another separator", [{ id: 1, name: "x" }], {}, ["id;name"]],
    ["columns as configured", [{ x: 1 }], { columns: ["a", "b"] }, ["a", "b"]],
    ["no quote", [{ x: "", y: { z: 1 } }], { quote: "none" }, ["a"]],
  ])("never drop all data of a record: %s", (_, objects, options, columns) => {
    const csv: CsvConfig = { ...options, on_mismatch: "warn" };
    const target = { columns, empty: false };
    expect(encode(objects, csv, target)).toMatchObject({ text: "", rejected: [[0, "MQB_FORMATS_CSV_NO_COLUMN"]] });
    const kept = { [columns[0]!]: "" };
    const { text, rejected } = encode([kept, ...objects, { ...kept, q: 1 }], csv, target);
    expect(text.split("\n")).toHaveLength(3);
    expect(rejected).toEqual([[1, "MQB_FORMATS_CSV_NO_COLUMN"]]);
  });

  it("keep a byte-order mark that belongs to the first name or value", () => {
    for (const csv of [{}, { header: false, columns: ["\ufeffa"] }]) {
      const { text } = encode([{ "\ufeffa": "\ufeffx" }], csv);
      const [decoded] = decodeAll(text, { format: "csv", csv });
      expect(JSON.parse(decoded!.batch.at(0).text())).toEqual({ "\ufeffa": "\ufeffx" });
    }
  });

  it("report keys that are too deep or too long", () => {
    expect(
      encode(
        [`{"a":${'{"b":'.repeat(3000)}1${"}".repeat(3000)}}`, { ["k".repeat(5000)]: 1 }],
        {},
        { columns: ["a"], empty: false },
      ).rejected,
    ).toEqual([
      [0, "MQB_FORMATS_CSV_TOO_DEEP"],
      [1, "MQB_FORMATS_CSV_TOO_DEEP"],
    ]);
  });

  it("keep the spelling of numbers", () => {
    expect(encode(['{"a":1.10,"b":1E5,"c":123456789012345678901234567890,"d":-0.0}'], { header: false }).text).toBe(
      "1.10,1E5,123456789012345678901234567890,-0.0\n",
    );
  });

  it("hold nested objects as columns of their leaves, or as JSON", () => {
    const object = { o: { x: 1, y: { z: "q" } }, arr: [1, "a,b"] };
    expect(encode([object]).text).toBe('o.x,o.y.z,arr\n1,q,"[1,""a,b""]"\n');
    expect(encode([object], { nested: "json" }).text).toBe('o,arr\n"{""x"":1,""y"":{""z"":""q""}}","[1,""a,b""]"\n');
  });

  it("reject a record in which two fields are flattened into one column", () => {
    const records = ['{"a.b":1,"a":{"b":2}}', '{"a":{"b":3}}', '{"a.b":4}'];
    expect(encode(records)).toMatchObject({ text: "a.b\n3\n4\n", rejected: [[0, "MQB_FORMATS_CSV_SAME_COLUMN"]] });
    expect(encode(records, { nested: "json" }).rejected).toEqual([]);
  });

  it("reject null in the only column, unless it has a text", () => {
    const records = [{ a: "" }, { a: null }, { a: "x" }];
    expect(encode(records, { null: "" })).toMatchObject({
      text: 'a\n""\nx\n',
      rejected: [[1, "MQB_FORMATS_CSV_ONLY_NULL"]],
    });
    expect(encode(records, { null: "NULL" })).toMatchObject({ text: 'a\n""\nNULL\nx\n', rejected: [] });
  });

  it("of records with other keys omit the extra fields and are reported with on_mismatch: warn", () => {
    const reported: unknown[] = [];
    expect(encode([{ a: 1, b: 2 }, { a: 3 }, { b: 4, c: 5 }], { on_mismatch: "warn" }, NEW, reported).text).toBe(
      "a,b\n1,2\n3,\n,4\n",
    );
    expect(reported).toEqual(["c"]);
  });

  it("of records with other keys are rejected with on_mismatch: fail", () => {
    expect(
      encode([{ a: 1, b: 2 }, { a: 3 }, { b: 4, a: 5, c: 6 }, { b: 7, a: 8 }], { on_mismatch: "fail" }),
    ).toMatchObject({
      text: "a,b\n1,2\n8,7\n",
      rejected: [
        [1, "MQB_FORMATS_CSV_MISSING_KEYS"],
        [2, "MQB_FORMATS_CSV_EXTRA_KEY"],
      ],
    });
  });

  it("with configured columns drop further keys on purpose, and reject only missing ones", () => {
    const csv: CsvConfig = { columns: ["c", "a"], on_mismatch: "fail" };
    expect(encode([{ a: 1, b: 2, c: 3 }, { a: 4 }, "no", { c: 5, a: 6 }], csv)).toMatchObject({
      text: "c,a\n3,1\n5,6\n",
      rejected: [
        [1, "MQB_FORMATS_CSV_MISSING_KEYS"],
        [2, "MQB_FORMATS_CSV_NOT_OBJECT"],
      ],
    });
    const reported: unknown[] = [];
    encode([{ a: 1, b: 2, c: 3 }], { columns: ["c", "a"] }, NEW, reported);
    expect(reported).toEqual([]);
  });

  it("report non-objects alike, whether or not they are JSON", () => {
    const encoder = new CsvEncoder({ csv: csvSettings({}), delimiter: LF });
    const payloads = ["nojson", "[1]", "1", '"text"'].map((text) => new Message(text));
    const { rejected } = encoder.encode(batchOf(payloads), { columns: ["a"], empty: false });
    expect(rejected.map(({ error }) => String(error))).toEqual(
      payloads.map(() => expect.stringContaining("this payload is not a JSON object") as string),
    );
  });

  it("reject only the payloads that are not non-empty objects", () => {
    expect(encode(["not json", "[1]", {}, { a: 1 }, Buffer.from([0x22, 0xff]).toString("latin1")])).toMatchObject({
      text: "a\n1\n",
      rejected: [0, 1, 2, 4].map((index) => [index, "MQB_FORMATS_CSV_NOT_OBJECT"]),
    });
  });

  it("write no header when no record could be written", () => {
    expect(encode(["x", "y"])).toMatchObject({ text: "", columns: undefined });
  });

  it("reject a value or a key with a lone surrogate", () => {
    expect(encode(['{"a":"\\ud800"}', '{"a":"b"}']).rejected).toEqual([[0, "MQB_FORMATS_LONE_SURROGATE"]]);
    expect(encode(['{"\\ud800":1}']).rejected).toEqual([[0, "MQB_FORMATS_LONE_SURROGATE"]]);
  });

  it("reject values that need quotes if quoting is disabled", () => {
    expect(encode([{ a: "x,y" }, { a: "z" }], { quote: "none" })).toMatchObject({
      text: "a\nz\n",
      rejected: [[0, "MQB_FORMATS_CSV_NEEDS_QUOTE"]],
    });
    expect(encode([{ "a,b": 1 }], { quote: "none" }).rejected).toEqual([[0, "MQB_FORMATS_CSV_NEEDS_QUOTE"]]);
  });

  it("treat unusual keys as ordinary columns", () => {
    expect(encode(['{"__proto__":{"polluted":1},"constructor":2}']).text).toBe("__proto__.polluted,constructor\n1,2\n");
    expect(({} as Record<string, unknown>)["polluted"]).toBeUndefined();
  });
});
