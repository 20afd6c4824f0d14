import { describe, expect, it } from "vitest";
import { CsvToJson } from "../src/csv-to-json.ts";
import { uniqueNames } from "../src/unique-names.ts";
import { csvLines, ENGINES } from "./support.ts";

describe("column names", () => {
  it("get the first unused numeric suffix if repeated", () => {
    expect(uniqueNames(["a", "a", "", "b"])).toEqual(["a", "a_2", "", "b"]);
    expect(uniqueNames(["a", "a", "a"])).toEqual(["a", "a_2", "a_3"]);
    expect(uniqueNames(["a", "a", "a_2"])).toEqual(["a", "a_3", "a_2"]);
    expect(uniqueNames(["", "", "x"])).toEqual(["", "_2", "x"]);
    expect(uniqueNames(["a", " a", "a "])).toEqual(["a", " a", "a "]);
  });

  it("may repeat one name very often", () => {
    const columns = uniqueNames([...new Array<string>(40_000).fill("a"), "a_7"]);
    expect([columns[1], columns[6], columns.at(-2), new Set(columns).size]).toEqual(["a_2", "a_8", "a_40001", 40_001]);
  });
});

describe.each(ENGINES)("the columns of a CSV reader (%s)", (engine) => {
  it("may have an empty name, or one that is special in JavaScript", () => {
    const columns = ["", "__proto__", "constructor", "a.__proto__.polluted", "toString"];
    expect(csvLines("1,2,3,4,5\n", { engine, columns })).toEqual([
      '{"":"1","__proto__":"2","constructor":"3","a.__proto__.polluted":"4","toString":"5"}',
    ]);
    expect(({} as Record<string, unknown>)["polluted"]).toBeUndefined();
  });

  it("must be distinct, and at least one", () => {
    expect(() => new CsvToJson({ engine, columns: [] })).toThrow(RangeError);
    expect(() => new CsvToJson({ engine, columns: ["a", "a"] })).toThrow(RangeError);
  });

  it("may exceed the shared arena's key area", () => {
    const names = Array.from({ length: 3000 }, (_, i) => `a column with a rather long name: number ${i}`);
    const values = names.map((_, i) => String(i));
    const [line] = csvLines(`${names.join(",")}\n${values.join(",")}\n`, { engine });
    expect(line).toBe(JSON.stringify(Object.fromEntries(names.map((name, i) => [name, values[i]]))));
  });
});
