import type { ChangeLog } from "@mqb/cdc";
import { expect, it } from "vitest";
import { relationOf } from "../../src/cdc/decode/relation.ts";
import { RowDecoder } from "../../src/cdc/decode/rows.ts";
import { CopyText } from "../../src/values/copy-text.ts";
import { ValueForms } from "../../src/values/forms.ts";

it("reserves capacity for a snapshot row by its own size", () => {
  const reserved = new Set<number>();
  const reserve = (bytes: number): never => {
    reserved.add(bytes);
    throw new Error("measured");
  };
  const rows = new RowDecoder({ reserve } as unknown as ChangeLog, false);
  const columns = [{ name: "a", type: 25, isKey: true }];
  const relation = relationOf({ schema: "s", table: "t", isFull: false, columns }, new ValueForms());
  const text = new CopyText(1);
  text.push(Buffer.from("same\n".repeat(10)));
  while (text.next()) expect(() => rows.row(relation, text.bytes, text.tuple, text.end, 0)).toThrow("measured");
  expect(reserved.size).toBe(1);
});
