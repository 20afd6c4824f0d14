import { batchOf, Message, MqbError } from "@mqb/core/plugin";
import { recordingLogger, turns } from "@mqb/testkit";
import { expect, it, vi } from "vitest";
import type { PreparedInsert } from "../src/contract.ts";
import { ColumnRows } from "../src/sink/column-rows.ts";
import { SqlPublisher } from "../src/sink/publisher.ts";

const BUSY = new MqbError("MQB_TEST", "retryable", "a deadlock");
const REFUSED = new MqbError("MQB_TEST", "permanent", "a constraint");
const { signal } = new AbortController();
const withIds = (...ids: number[]) => batchOf(ids.map((id) => new Message(`{"id":${id}}`)));

/** An upsert whose statements fail with these, one after the other. */
function sink(...answers: (Error | undefined)[]) {
  const written: unknown[] = [];
  const insert: PreparedInsert = {
    encoders: [(_kind, bytes, start, end) => bytes.toString("latin1", start, end)],
    text: (_value, text) => text,
    bytes: (_value, bytes) => bytes,
    async execute(rows) {
      const error = answers.shift();
      if (error) throw error;
      written.push(...rows.flat());
    },
  };
  const table = { columns: [{ name: "id", type: "text", generated: false }], key: ["id"], extra: undefined };
  const rows = new ColumnRows({ ...table, prepare: async () => insert, target: "t", log: recordingLogger() });
  return { written, rows, publisher: new SqlPublisher({ rows, target: "t", details: {}, release: async () => {} }) };
}

it.each([
  ["a younger row of the same key", [1, 1, 1], [undefined, BUSY]],
  ["the other half of a refused statement", [1, 2, 3], [REFUSED, undefined, REFUSED, BUSY]],
])("a row that is to be tried again is not overtaken by %s", async (_, ids, answers) => {
  const { publisher, written } = sink(...answers);
  expect(await publisher.send(withIds(...ids), signal)).toMatchObject([
    { type: "accepted" },
    { error: BUSY },
    { error: BUSY },
  ]);
  expect(written).toEqual(["1"]);
});

it("rows of a batch that waits are made before its turn, written in it, and made anew for a second try", async () => {
  const { publisher, written, rows } = sink();
  const make = vi.spyOn(rows, "make");
  const batch = withIds(1, 2);
  publisher.willSend(batch);
  await turns(2);
  expect([make.mock.calls.length, written]).toEqual([1, []]);
  await publisher.send(batch, signal);
  expect([make.mock.calls.length, written]).toEqual([1, ["1", "2"]]);
  await publisher.send(batch, signal);
  expect(make).toHaveBeenCalledTimes(2);
});
