import { batchOf, Message, type MessageBatch } from "@mqb/core/plugin";
import { slabBatch } from "@mqb/core/unstable";
import { recordingLogger } from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import type { PreparedInsert } from "../src/contract/statements.ts";
import type { ColumnInfo } from "../src/contract/table.ts";
import { ColumnRows, type ColumnSetup } from "../src/sink/rows/column-rows.ts";
import type { FieldTypes } from "../src/sink/values/convert.ts";
import { columnsThatRelateRows } from "../src/sink/rows/groups.ts";
import { Warnings } from "../src/sink/warnings.ts";

const verifySchema = async () => {};
const columns: ColumnInfo[] = ["id", "a", "b"].map((name) => ({
  name,
  type: "text",
  neutral: { kind: "string" },
  generated: false,
}));

/** Records the written rows and the number of prepared statements. */
function rowsOf(
  key: readonly string[] = [],
  setup: Partial<ColumnSetup> = {},
): { rows: ColumnRows; prepared: string[] } {
  const prepared: string[] = [];
  const prepare = async (some: readonly ColumnInfo[]): Promise<PreparedInsert> => {
    prepared.push(some.map(({ name }) => name).join());
    return {
      encoders: some.map(() => (_kind, bytes, start, end) => bytes.toString("latin1", start, end)),
      text: (_value, text) => text,
      bytes: (_value, bytes) => bytes,
      execute: async () => {},
    };
  };
  const rows = new ColumnRows({
    columns,
    key,
    extra: undefined,
    prepare,
    target: "t",
    isOrdered: () => false,
    isOptional: () => true,
    warnings: new Warnings(recordingLogger(), "t"),
    ...setup,
  });
  return { rows, prepared };
}

/** Lines in one buffer, with other bytes before, between and after them. */
function slab(payloads: readonly Buffer[], between: Buffer): MessageBatch {
  const starts = new Uint32Array(payloads.length);
  const ends = new Uint32Array(payloads.length);
  const pieces: Buffer[] = [between];
  let at = between.length;
  for (const [i, payload] of payloads.entries()) {
    starts[i] = at;
    ends[i] = at += payload.length;
    at += between.length;
    pieces.push(payload, between);
  }
  return slabBatch({ bytes: Buffer.concat(pieces), starts, ends });
}

const GOOD = Buffer.from('{"id":1,"a":"é"}');
const BAD = Buffer.concat([Buffer.from('{"id":2,"a":"'), Buffer.from([0xc3]), Buffer.from('"}')]);
const ALSO_GOOD = Buffer.from('{"id":3,"a":"x"}');

it("checks the schema for a field without a column only when it has a value", async () => {
  const types: FieldTypes = {
    described: new Map(),
    inferred: new Map(),
    untyped: false,
    stringRule: "times",
    rejectsRounding: false,
    isStrict: true,
    skipsNulls: true,
  };
  const { rows } = rowsOf([], { types });
  const verify = vi.fn(verifySchema);
  const build = (...values: string[]) =>
    rows.build(batchOf(values.map((value) => new Message(`{"id":1,"temp":${value}}`))), verify);

  for (let batch = 0; batch < 2; batch++) expect((await build("null", "null")).failed.size).toBe(0);
  expect(verify).not.toHaveBeenCalled();

  expect([...(await build("null", "9.5", "null")).failed.keys()]).toEqual([1]);
  expect(verify).toHaveBeenCalledOnce();
});

describe("rows of JSON objects", () => {
  const batches: Record<string, MessageBatch> = {
    "in a slab": slab([GOOD, BAD, ALSO_GOOD], Buffer.from("\n")),
    "in a slab with other bytes between them": slab([GOOD, BAD, ALSO_GOOD], Buffer.from([0xff, 0x0a])),
    "of messages": batchOf([GOOD, BAD, ALSO_GOOD].map((payload) => new Message(payload))),
  };
  it.each(Object.entries(batches))("%s are rejected individually if they are not UTF-8", async (_, batch) => {
    const { groups, failed } = await rowsOf().rows.build(batch, verifySchema);
    expect(groups.map(({ positions }) => positions)).toEqual([[0, 2]]);
    expect([...failed].map(([position, error]) => [position, String(error)])).toEqual([
      [1, expect.stringContaining("UTF-8")],
    ]);
  });

  it("are accepted in a slab with other bytes between them", async () => {
    const { groups, failed } = await rowsOf().rows.build(slab([GOOD, ALSO_GOOD], Buffer.from([0xff])), verifySchema);
    expect(groups.map(({ positions }) => positions)).toEqual([[0, 1]]);
    expect(failed.size).toBe(0);
  });

  it("share a statement for all their fields", async () => {
    const { rows, prepared } = rowsOf();
    const texts = ['{"b":2,"id":1}', '{"id":3,"a":4}', '{"id":5}'];
    const { groups } = await rows.build(batchOf(texts.map((text) => new Message(text))), verifySchema);
    expect(groups).toMatchObject([
      {
        rows: [
          ["1", null, "2"],
          ["3", "4", null],
          ["5", null, null],
        ],
      },
    ]);
    expect(prepared).toEqual(["id,a,b"]);
  });

  it("get a statement for each set of the columns that cannot be optional, in one batch and the next", async () => {
    const { rows, prepared } = rowsOf([], { isOptional: () => false });
    const texts = ['{"id":1,"a":2}', '{"id":3,"b":4}', '{"id":5,"a":6}'];
    for (let round = 0; round < 2; round++) {
      const { groups } = await rows.build(batchOf(texts.map((text) => new Message(text))), verifySchema);
      const [both, other] = groups.map((group) => "rows" in group && group.rows);
      expect(both).toEqual([
        ["1", "2"],
        ["5", "6"],
      ]);
      expect(other).toEqual([["3", "4"]]);
    }
    expect(prepared).toEqual(["id,a", "id,b"]);
  });

  it.each([
    { keys: "1 2 1 3 2 1", isOrdered: false, statements: "0 1 3, 2 4, 5" },
    { keys: '"A-1" "a-1" "B-1" 7 "7"', isOrdered: false, statements: "0 2 3, 1 4" },
    { keys: '1 1 "é" 2', isOrdered: false, statements: "0, 1 2 3" },
    { keys: "1 2 1 3 2 1", isOrdered: true, statements: "0 1, 2 3 4, 5" },
  ])(
    "with the keys $keys are written as $statements (ordered: $isOrdered)",
    async ({ keys, isOrdered, statements }) => {
      const batch = batchOf(keys.split(" ").map((key) => new Message(`{"id":${key}}`)));
      const { groups } = await rowsOf(["id"], { isOrdered: () => isOrdered }).rows.build(batch, verifySchema);
      expect(groups.map(({ positions }) => positions.join(" ")).join(", ")).toBe(statements);
    },
  );
});

describe("whether an upsert by id depends on the rows of other keys", () => {
  const table = { sql: "t", columns, uniqueKeys: [["id"]], hasIndependentRows: true };

  it.each([
    ["only the key is unique", {}, false],
    ["a unique index includes the key", { uniqueKeys: [["id"], ["a", "id"]] }, false],
    ["an omitted column is unique", { uniqueKeys: [["b"], ["id"]] }, false],
    ["a written column is unique", { uniqueKeys: [["id"], ["a", "b"]] }, true],
    ["an expression is unique", { uniqueKeys: [["id"], [""]] }, true],
    ["the table has a trigger", { hasIndependentRows: false }, true],
  ])("if %s", (_, properties, expected) => {
    const relating = columnsThatRelateRows({ ...table, ...properties }, ["id"]);
    expect(columns.slice(0, 2).some((column) => relating.has(column))).toBe(expected);
  });
});
