import { collectBytes, FieldKind, JsonIndex, NO_NODE, parseJson, ROOT_NODE, writeCompact, writeJson } from "@mqb/json";
import { expect, test } from "vitest";
import { document, randomOf } from "./fuzz/documents.ts";

const index = new JsonIndex();
const compacted = () => collectBytes((out) => writeCompact(index, ROOT_NODE, out)).toString();
/** Selects a document between bytes that would continue it. */
function select(text: string, method: "read" | "locate" = "read"): void {
  const bytes = Buffer.from(`{"${text}1"}`);
  index[method](bytes, 2, bytes.length - 3);
}

test.each(["read", "locate"] as const)("%s finds members, items and their paths", (method) => {
  select('{"a":1, "\\u00fc":[true,{"b":"x\\n"}],"a":1.50}', method);
  const text = index.member(index.child(index.member(ROOT_NODE, "ü"), 1), "b");

  expect(index.keys(ROOT_NODE)).toEqual(["a", "ü", "a"]);
  expect(index.hasDuplicates(ROOT_NODE)).toBe(true);
  expect(index.literal(index.member(ROOT_NODE, "a"))).toBe("1.50");
  expect([index.string(text), index.path(text)]).toEqual(["x\n", ["ü", 1, "b"]]);
  expect(index.child(ROOT_NODE, 0)).toBe(NO_NODE);
  expect(index.kind(index.member(NO_NODE, "a"))).toBe(FieldKind.absent);
  expect(compacted()).toBe('{"a":1.50,"ü":[true,{"b":"x\\n"}]}');
});

test.each(['"a', "1e", '{"a":1', "tru", '{"a'])("does not read past the end of %j", (text) => {
  expect(() => select(text)).toThrow(expect.objectContaining({ code: "MQB_JSON_MALFORMED" }));
});

test.each([3, 32, 33, 5000])("finds each of %i members, and a repeated key among them", (count) => {
  const names = Array.from({ length: count }, (_, number) => `k${number}`);
  const members = names.map((name, number) => `"${name}":${number}`).join(",");

  select(`{${members}}`);
  expect(index.hasDuplicates(ROOT_NODE)).toBe(false);
  expect(names.map((name) => Number(index.literal(index.member(ROOT_NODE, name))))).toEqual([...names.keys()]);

  const repeated = `{${members},"\\u006b1":-1}`;
  select(repeated);
  expect(index.literal(index.member(ROOT_NODE, "k1"))).toBe("-1");
  expect(() => parseJson(Buffer.from(repeated), { duplicateKeys: "reject" })).toThrow(`byte ${members.length + 2} `);
});

test("writeCompact writes what writeJson does, for 3,000 random documents", () => {
  const random = randomOf(1);
  let compared = 0;
  for (let round = 0; round < 3000; round++) {
    const text = document(random);
    if (!isJson(text)) continue;

    select(text);
    expect(compacted(), text).toBe(writeJson(parseJson(Buffer.from(text))).toString());
    compared++;
  }
  expect(compared).toBeGreaterThan(1000);
});

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
