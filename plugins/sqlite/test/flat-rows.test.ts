import { inspect } from "node:util";
import { expect, it } from "vitest";
import { copyAndEncode, EDGE_FIELDS } from "../../../packages/sql/test/edge-fields.ts";
import { columnEncoder, storesStringsVerbatim } from "../src/convert.ts";
import { FlatRows } from "../src/sink/flat-rows.ts";

it.each(["TEXT", "INTEGER", "NUMERIC", "REAL", "BLOB", ""])(
  "fields match the output of the %j encoder",
  async (type) => {
    const column = { name: "c", type, generated: false };
    const encode = columnEncoder(column);
    const statement = { encoders: [encode, encode], storesVerbatim: [column, column].map(storesStringsVerbatim) };
    for (const field of [...EDGE_FIELDS, `"${"9".repeat(30)}"`]) {
      const [copied, encoded] = await copyAndEncode(
        field,
        encode,
        (ran) => new FlatRows({ ...statement, run: async (values) => ran(inspect(values)) }),
      );
      expect(copied, field).toBe(encoded);
    }
  },
);
