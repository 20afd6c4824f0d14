import { batchOf, Message, MqbError, systemClock } from "@mqb/core/plugin";
import { recordingLogger } from "@mqb/testkit";
import { expect, it } from "vitest";
import type { PreparedInsert } from "../src/contract/statements.ts";
import { rowWriter } from "../src/sink/attempt.ts";
import { ColumnRows } from "../src/sink/rows/column-rows.ts";
import { SqlPublisher } from "../src/sink/publisher.ts";
import { SchemaCache } from "../src/sink/schema-cache.ts";
import { Warnings } from "../src/sink/warnings.ts";

const BUSY = new MqbError("MQB_TEST", "retryable", "a deadlock");
const REJECTED = new MqbError("MQB_TEST", "permanent", "a constraint");
const { signal } = new AbortController();
const withIds = (...ids: number[]) => batchOf(ids.map((id) => new Message(`{"id":${id}}`)));

/** An upsert whose statements fail with these errors in order. */
function sink(...errors: (Error | undefined)[]) {
  const written: unknown[] = [];
  const insert: PreparedInsert = {
    encoders: [(_kind, bytes, start, end) => bytes.toString("latin1", start, end)],
    text: (_value, text) => text,
    bytes: (_value, bytes) => bytes,
    async execute(rows) {
      const error = errors.shift();
      if (error) throw error;
      written.push(...rows.flat());
    },
  };
  const table = { columns: [{ name: "id", type: "text", generated: false }], key: ["id"], extra: undefined };
  const rows = new ColumnRows({
    ...table,
    isOrdered: () => false,
    isOptional: () => true,
    prepare: async () => insert,
    target: "t",
    warnings: new Warnings(recordingLogger(), "t"),
  });
  const writers = new SchemaCache(async () => ({ value: rowWriter(rows), signature: "" }), systemClock, "t");
  return {
    written,
    publisher: new SqlPublisher({
      writers,
      target: "t",
      details: () => ({}),
      reclassify: (error) => error,
      release: async () => {},
    }),
  };
}

it.each([
  ["a later row with the same key", [1, 1, 1], [undefined, BUSY]],
  ["the other half of a rejected statement", [1, 2, 3], [REJECTED, undefined, REJECTED, BUSY]],
])("a row that will be retried is not overtaken by %s", async (_, ids, errors) => {
  const { publisher, written } = sink(...errors);
  expect(await publisher.send(withIds(...ids), signal)).toMatchObject([
    { type: "accepted" },
    { error: BUSY },
    { error: BUSY },
  ]);
  expect(written).toEqual(["1"]);
});
