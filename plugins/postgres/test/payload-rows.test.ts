import { batchOf } from "@mqb/core/plugin";
import { slabBatch } from "@mqb/core/unstable";
import { expect, it } from "vitest";
import { binaryRows } from "../src/client/copy.ts";

const TEXT = "abcdefghijklmnopqrstuvwxyz";

it.each([
  ["contiguously", [0, 3, 3], [3, 3, 26]],
  ["with gaps", [2, 9, 24], [5, 10, 25]],
  ["out of order", [9, 0], [12, 4]],
  ["overlapping", [1, 1, 2], [20, 20, 4]],
])("payloads that are stored %s become one row each", (_, starts, ends) => {
  const rows = starts.map(
    (start, i) => `\0\x01\0\0\0${String.fromCharCode(ends[i]! - start)}${TEXT.slice(start, ends[i])}`,
  );
  const batch = slabBatch({ bytes: Buffer.from(TEXT), starts: Uint32Array.from(starts), ends: Uint32Array.from(ends) });
  for (const one of [batch, batchOf([...batch])])
    expect(binaryRows([...one].map(({ payload }) => payload)).toString("latin1")).toBe(
      `PGCOPY\n\xff\r\n${"\0".repeat(9)}${rows.join("")}\xff\xff`,
    );
});
