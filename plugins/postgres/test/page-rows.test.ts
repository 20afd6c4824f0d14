import { expect, it } from "vitest";
import { PageRows } from "../src/source/page-rows.ts";

it("finds the rows of a COPY wherever its chunks end", () => {
  const copy = Buffer.from("1\x02\x01a\nb\x01\x01\n\x01\n2\x02\n3\x02\x01\x01\n4\x02é\n");
  const columns = [
    { name: "id", sql: "", form: "json" },
    { name: "s", sql: "", form: "text" },
  ] as const;
  for (let size = 1; size <= copy.length; size++) {
    const rows = new PageRows(columns, "test");
    let json = "";
    for (let at = 0; at < copy.length; at += size) {
      rows.write(copy.subarray(at, at + size));
      json += rows.take().bytes.toString();
    }
    expect(json).toBe('{"id":1,"s":"a\\nb\\u0001\\n"}\n{"id":2,"s":null}\n{"id":3,"s":""}\n{"id":4,"s":"é"}\n');
  }
});
