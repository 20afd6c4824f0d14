import { slabBatch } from "@mqb/core/unstable";
import { compileBatchFields } from "@mqb/json";
import { describe, expect, it } from "vitest";

const ROWS = 8;

/** Each row has another subset of the names in another order, and as many unknown keys. */
function shuffledRows(names: readonly string[]): Map<string, number>[] {
  return Array.from({ length: ROWS }, (_, row) => {
    const positions = names.map((_name, at) => (at * 7919 + row * 31) % names.length).filter((at) => (at + row) % 3);
    return new Map(positions.flatMap((at) => [[names[at]!, at + row] as const, [`${names[at]}?`, -1] as const]));
  });
}

describe.each(["auto", "js"] as const)("with the engine %s", (engine) => {
  it.each([1, 2, 3, 64, 90, 5000])("finds %i fields among sparse and shuffled keys", (count) => {
    const names = Array.from({ length: count }, (_, at) => ["", "é"][at] ?? `field_${at}`);
    const rows = shuffledRows(names);
    const payloads = rows.map((row) => Buffer.from(JSON.stringify(Object.fromEntries(row))));
    let offset = 0;
    const ends = Uint32Array.from(payloads, ({ length }) => (offset += length));
    const starts = ends.map((end, index) => end - payloads[index]!.length);
    const batch = slabBatch({ bytes: Buffer.concat(payloads), starts, ends });

    const fields = compileBatchFields(
      names.map((name) => [name]),
      { engine },
    );
    for (const [index, row] of rows.entries()) {
      fields.select(batch, index);
      expect(names.map((_, field) => fields.text(field))).toEqual(names.map((name) => row.get(name)?.toString()));
    }
  });
});
