import { batchOf, Message } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { CsvEncoder, type CsvTarget, csvSettings } from "../src/index.ts";
import { written } from "./support.ts";

const RECORDS = ['{"id":1,"a":"x"}', '{"id":2,"b":"y"}', '{"id":3,"a":"z","b":"w"}'];

/** The file, omitted fields and rejected records for one batch size. */
function write(size: number, onMismatch: "warn" | "fail") {
  const reported = new Set<string>();
  const encoder = new CsvEncoder({
    csv: csvSettings({ on_mismatch: onMismatch }),
    delimiter: Buffer.from("\n"),
    onDroppedField: (key) => void reported.add(key),
  });
  let target: CsvTarget = { columns: undefined, empty: true };
  let text = "";
  const rejected: number[] = [];
  for (let from = 0; from < RECORDS.length; from += size) {
    const batch = batchOf(RECORDS.slice(from, from + size).map((record) => new Message(record)));
    const encoded = encoder.encode(batch, target);
    text += written(encoded);
    rejected.push(...encoded.rejected.map(({ index }) => from + index));
    target = { columns: encoded.columns ?? target.columns, empty: false };
  }
  return { text, rejected, reported: [...reported] };
}

describe.each([1, 2, 100])("CSV of records with other fields, in batches of %i", (size) => {
  it("produces the same file and reports the mismatch", () => {
    expect(write(size, "warn")).toEqual({ text: "id,a\n1,x\n2,\n3,z\n", rejected: [], reported: ["b"] });
  });

  it("rejects the same records with on_mismatch: fail", () => {
    expect(write(size, "fail")).toEqual({ text: "id,a\n1,x\n", rejected: [1, 2], reported: [] });
  });
});
