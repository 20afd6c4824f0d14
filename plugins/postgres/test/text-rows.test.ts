import { describe, expect, it } from "vitest";
import { copyAndEncode, EDGE_FIELDS } from "../../../packages/sql/test/edge-fields.ts";
import { columnEncoder, conversionOf, tokenEncoder } from "../src/convert.ts";
import { TextRows } from "../src/sink/text-rows.ts";

/** Quotes around a number or boolean element do not change its meaning. */
const bare = (text: string) => text.replace(/"([-\d.E]+|true|false)"/g, "$1");

describe.each(["lines", "arrays"] as const)("fields that are written as %s", (form) => {
  it.each(["text", "int8", "numeric", "jsonb", "bytea", "_int4"])(
    "match the output of the %s encoder",
    async (name) => {
      const type = { sql: `pg_catalog.${name}`, base: `pg_catalog.${name}` };
      for (const encode of [columnEncoder(type, "a"), tokenEncoder(type)]) {
        const values = { form, encoders: [encode, encode], conversions: [type, type].map(conversionOf) };
        for (const field of EDGE_FIELDS) {
          const [copied, encoded] = await copyAndEncode(
            field,
            encode,
            (ran) =>
              new TextRows({
                ...values,
                run: async (texts) => ran(form === "lines" ? texts.join() : bare(texts.join())),
              }),
          );
          expect(copied, field).toBe(encoded);
        }
      }
    },
  );
});
