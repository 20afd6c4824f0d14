import { describe, expect, it } from "vitest";
import { ColumnMap } from "../src/sink/rows/column-map.ts";
import { Members } from "../src/sink/rows/members.ts";

const columns = ["id", "Value", "ab", "aB", "made"].map((name) => ({ name, type: "text", generated: name === "made" }));

function mapped(
  names: readonly string[],
  extra?: string,
): { columns: string[]; members: readonly number[]; omitted: string[] } {
  const { columns: found, members, unmapped } = new ColumnMap(columns, extra).of({ names });
  return { columns: found.map(({ name }) => name), members, omitted: unmapped.map((at) => names[at]!) };
}

describe("columns for fields", () => {
  it("are matched by exact name first, and then ignoring case", () => {
    expect(mapped(["ID", "value", "Value"])).toEqual({ columns: ["Value", "id"], members: [2, 0], omitted: ["value"] });
  });

  it("need an exact match if they differ only by case, and are never generated columns", () => {
    expect(mapped(["AB", "made"])).toEqual({ columns: [], members: [], omitted: ["AB"] });
    expect(mapped(["aB"]).columns).toEqual(["aB"]);
  });

  it("use the last of several fields with the same name", () => {
    expect(mapped(["id", "id"]).members).toEqual([1]);
  });

  it("are matched by position only for CSV without a header that has a cell for each", () => {
    const of = (names: string[], table = columns, byPosition = true): string[] =>
      new ColumnMap(table, undefined, byPosition).of({ names }).columns.map(({ name }) => name);
    const cells = ["column1", "column2", "column3", "column4"];
    expect(of(cells)).toEqual(["id", "Value", "ab", "aB"]);
    expect(of(cells, columns, false)).toEqual([]);
    expect(of(cells.slice(0, 3))).toEqual([]);
    expect(of(cells.toReversed())).toEqual([]);
    expect(of(cells, columns.with(0, { ...columns[0]!, name: "column2" }))).toEqual(["column2"]);
  });

  it("collect unmapped fields in the extra column", () => {
    expect(mapped(["id", "x"], "Value")).toEqual({ columns: ["id", "Value"], members: [0, -1], omitted: ["x"] });
  });
});

describe("the members of an object", () => {
  const read = (text: string): { names: readonly string[]; values: string[] } | undefined => {
    const members = new Members();
    const bytes = Buffer.from(text);
    if (!members.read(bytes, 0, bytes.length)) return undefined;
    return {
      names: members.shape.names,
      values: members.starts.map((start, i) => bytes.toString("utf8", start, members.ends[i])),
    };
  };

  it("are found as they are written", () => {
    expect(read(' { "a" : 1.0 , "b\\u0041":{"x":[1]},"c":"}" } ')).toEqual({
      names: ["a", "bA", "c"],
      values: ["1.0", '{"x":[1]}', '"}"'],
    });
    expect(read("{}")).toEqual({ names: [], values: [] });
  });

  it.each(["", "[1]", '"a"', "{", '{"a"}', '{"a":1}x', '{"a":1,}', "{a:1}"])("are not found in %s", (text) => {
    expect(read(text)).toBeUndefined();
  });

  it("share one shape with the previous object if their names are the same", () => {
    const members = new Members();
    const shapes = ['{"a":1,"b":2}', '{"a":3,"b":4}', '{"b":1,"a":2}', '{"a":5,"b":6}'].map((text) => {
      members.read(Buffer.from(text), 0, text.length);
      return members.shape;
    });
    expect(shapes[1]).toBe(shapes[0]);
    expect(shapes[2]).not.toBe(shapes[0]);
    expect(shapes[3]).toEqual(shapes[0]);
  });
});
