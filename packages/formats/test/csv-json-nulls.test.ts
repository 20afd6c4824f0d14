import { batchOf, Message } from "@mqb/core/plugin";
import { expect, it, vi } from "vitest";
import { csvSettings } from "../src/csv-dialect.ts";
import { CsvEncoder } from "../src/encode/csv.ts";

it("counts the rows whose JSON null is written like SQL NULL", () => {
  const onLoss = vi.fn();
  const csv = csvSettings({});
  const marked = new Message('{"id":1,"v":null}', new Map([["mqb.sql.json_nulls", '["v"]']]));
  const batch = batchOf([marked, new Message('{"id":2,"v":null}')]);
  new CsvEncoder({ csv, delimiter: Buffer.from("\n"), onLoss }).encode(batch, { columns: undefined, empty: true });
  expect(onLoss.mock.calls).toEqual([["json_nulls", 1, expect.any(Function)]]);
});
