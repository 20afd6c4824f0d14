import { doubleText } from "@mqb/json";
import { expect, it } from "vitest";
import { copyAndEncode, EDGE_FIELDS } from "../../../packages/sql/test/edge-fields.ts";
import { columnEncoder, kindOf, tokenEncoder } from "../src/convert.ts";
import { fragmentsAround, LiteralRows } from "../src/sink/literal-rows.ts";
import { JsonRows } from "../src/values/json-rows.ts";

it.each(["token", "text", "bigint", "double", "bit", "blob", "json", "enum", "year"])(
  "fields for %s match the output of its encoder",
  async (type) => {
    const column = { name: "a", type, generated: false };
    const [encode, kind] = type === "token" ? ([tokenEncoder, type] as const) : [columnEncoder(column), kindOf(column)];
    const statement = { around: ["(", ", ", ")"], encoders: [encode, encode], kinds: [kind, kind] };
    for (const field of EDGE_FIELDS) {
      const [copied, encoded] = await copyAndEncode(
        field,
        encode,
        (ran) => new LiteralRows({ ...statement, run: async (groups) => ran(groups.join()) }),
      );
      expect(copied, field).toBe(encoded);
    }
  },
);

it("only a tuple with each value once and in order is written field by field", () => {
  expect(fragmentsAround(["(", "f(", 0, "), ", 1, ")"], 2)).toEqual(["(f(", "), ", ")"]);
  for (const row of [[1, 0], [0, 0], [0]]) expect(fragmentsAround(row, 2)).toBeUndefined();
});

it.each([
  "0",
  "-0",
  "100",
  "-1.25",
  "1.50",
  "0012.5",
  "0.000001",
  "1e15",
  "1.5e-7",
  "999999999999999",
  "9007199254740993",
])("the float %s is formatted like its double", (text) => {
  const rows = new JsonRows([{ name: "a", base: "double" }], { rfc3339: false });
  rows.row(Buffer.from([text.length, ...Buffer.from(text)]), 0, text.length + 1);
  expect(rows.slab().bytes.toString()).toBe(`{"a":${doubleText(Number(text))}}\n`);
});
