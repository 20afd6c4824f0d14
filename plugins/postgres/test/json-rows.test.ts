import { expect, it } from "vitest";
import { ValueForms } from "../src/values/forms.ts";
import { JsonRows } from "../src/values/json-rows.ts";

const forms = new ValueForms();
const columns = [
  { name: "id", form: forms.of(23) },
  { name: "s", form: forms.of(25) },
];

it("finds the rows of a COPY wherever its chunks end", () => {
  const text = "1\ta\\nb\x01\\t\\\\N\n2\t\\N\n3\t\n4\té\n";
  for (let size = 1; size <= Buffer.byteLength(text); size++) {
    const copy = Buffer.from(text);
    const rows = new JsonRows(columns);
    let json = "";
    for (let at = 0; at < copy.length; at += size) {
      rows.addChunk(copy.subarray(at, at + size));
      json += rows.take().bytes.toString();
    }
    expect(json).toBe('{"id":1,"s":"a\\nb\\u0001\\t\\\\N"}\n{"id":2,"s":null}\n{"id":3,"s":""}\n{"id":4,"s":"é"}\n');
  }
});

it.each(["1\n", "1\ta\tb\n"])("rejects a row with another number of columns: %j", (text) => {
  expect(() => new JsonRows(columns).addChunk(Buffer.from(text))).toThrow("wrong number of columns");
});
