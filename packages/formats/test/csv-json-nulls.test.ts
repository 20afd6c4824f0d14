import { batchOf, Message } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import { csvSettings } from "../src/csv-dialect.ts";
import { CsvEncoder } from "../src/encode/csv.ts";
import { written } from "./support.ts";

it("writes a JSON null as its text, and SQL NULL as an empty cell", () => {
  const encoder = new CsvEncoder({ csv: csvSettings({ null: "" }), delimiter: Buffer.from("\n") });
  const marked = new Message('{"id":1,"v":null}', new Map([["mqb.sql.json_nulls", '["v"]']]));
  const batch = batchOf([marked, new Message('{"id":2,"v":null}')]);
  expect(written(encoder.encode(batch, { columns: undefined, empty: true }))).toBe("id,v\n1,null\n2,\n");
});
