import { describe, expect, it } from "vitest";
import { resolveDialect } from "../src/csv-dialect.ts";
import { CsvScanner } from "../src/csv-scan.ts";
import { JsonToCsv } from "../src/json-to-csv.ts";

/** Wraps an array to count element reads. */
function counting<T extends object>(target: T): { readonly proxy: T; reads: number } {
  const counter = { proxy: target, reads: 0 };
  counter.proxy = new Proxy(target, {
    get(whole, key) {
      if (typeof key === "string" && /^\d+$/.test(key)) counter.reads++;
      return Reflect.get(whole, key, whole);
    },
  });
  return counter;
}

describe("a large record that arrives in many pieces", () => {
  const text = Buffer.from(`${Array.from({ length: 2000 }, (_, i) => `column ${i}`).join(";")}\n`);
  const dialect = resolveDialect({ separator: 59 });

  /** The total number of reads when the input arrives in chunks of this size. */
  function readsOf(scan: (bytes: Buffer) => number, piece: number): number {
    let reads = 0;
    for (let end = piece; ; end += piece) {
      const bytes = counting(text.subarray(0, Math.min(end, text.length)));
      const found = scan(bytes.proxy);
      reads += bytes.reads;
      if (found >= 0) return reads;
    }
  }

  it("is scanned once for its end", () => {
    const scanner = new CsvScanner(dialect, { maxFieldBytes: 100, maxRecordBytes: 1 << 20 });
    const reads = readsOf((bytes) => scanner.scan(bytes, false), 64);
    expect(reads).toBeGreaterThan(text.length);
    expect(reads).toBeLessThan(2 * text.length);
  });
});

describe("an object for many columns", () => {
  const names = Array.from({ length: 3000 }, (_, i) => `column ${i}`);
  const object = (keys: readonly string[]): Buffer =>
    Buffer.from(`{${keys.map((key) => `${JSON.stringify(key)}:1`).join(",")}}`);

  it.each([
    ["lacks one", names.slice(1), undefined],
    ["has an extra key at the end", [...names, "other"], "other"],
  ] as const)("that %s is compared with each of them a few times at most", (_, keys, unknown) => {
    for (const mismatch of ["write", "reject"] as const) {
      const columns = counting(names);
      const writer = new JsonToCsv({ columns: columns.proxy, mismatch });
      const bytes = object(keys);
      columns.reads = 0;
      const rows = writer.encode({ bytes, starts: Uint32Array.of(0), ends: Uint32Array.of(bytes.length), count: 1 });
      expect(rows.firstMismatch?.key ?? rows.rejected[0]?.key).toBe(unknown);
      expect(columns.reads).toBeLessThan(5 * names.length);
    }
  });
});
