import { endpointFromUri } from "@mqb/config";
import { createBridge, createRegistry } from "@mqb/core";
import file from "@mqb/file";
import kafka from "@mqb/kafka";
import postgres from "@mqb/postgres";
import standard from "@mqb/standard";
import { expect, it } from "vitest";

const registry = createRegistry([standard, file, kafka, postgres]);
const url = "postgres://app@localhost/db";
const KAFKA = { kafka: { url: "localhost:9092", topic: "orders", group_id: "g" } };
const CDC = {
  postgres_cdc: { url, tables: ["t"], slot_name: "s", cursor_id: "c", checkpoint_store: "file:///tmp/c.json" },
};
const SINK = { sqlx: { url, table: "t", columns: "auto", exactly_once: true } };
const JOIN = { weak_join: { group_by: "order", expected_count: 2, timeout_ms: 100 } };

function check(route: object) {
  const { plan, problems } = createBridge({ registry }).check("r", route);
  const errors = problems.filter(({ level }) => level === "error").map(({ message, hint }) => `${message}; ${hint}`);
  return { errors, guarantee: plan?.guarantee, positions: plan?.storedPositions };
}

it("is effectively once with exactly_once, and otherwise suggests it", () => {
  const output = endpointFromUri(`${url}?table=t&exactly_once=true`, "output", registry);
  expect(check({ input: KAFKA, output }).guarantee).toMatchObject({ level: "effectively_once" });
  expect(check({ input: KAFKA, output: { sqlx: { url, table: "t" } } }).guarantee).toMatchObject({
    level: "at_least_once",
    remedy: expect.stringContaining("exactly_once"),
  });
});

it.each<[string, object, string]>([
  [
    "an input without positions",
    { input: { file: { path: "a.jsonl" } } },
    "no ordered, replayable positions; read from",
  ],
  ["a Kafka subscriber", { input: { kafka: { ...KAFKA.kafka, group_id: null } } }, "with a group_id"],
  ["a cursor without a checkpoint", { input: { sqlx: { url, table: "s", cursor_column: "id" } } }, "with a cursor_id"],
  ["a join", { input: { ...KAFKA, middlewares: [JOIN] } }, '"weak_join" creates messages that have no position'],
  ["pack", { output: { ...SINK, middlewares: [{ pack: {} }] } }, '"pack" creates messages that have no position'],
  ["a dead-letter output", { output: { null: null, middlewares: [{ dlq: { endpoint: SINK } }] } }, "dead letters"],
  ["a lookup", { output: { sqlx: { url, lookup_query: "SELECT ${payload:n}", exactly_once: true } } }, "lookup_query"],
  [
    "a snapshot that is appended",
    {
      input: { postgres_cdc: { ...CDC.postgres_cdc, consume: "capture_all" } },
      output: { sqlx: { ...SINK.sqlx, apply_changes: false } },
    },
    "the rows of a snapshot have no position",
  ],
])("rejects %s", (_, route, message) => {
  expect(check({ input: KAFKA, output: SINK, ...route }).errors).toEqual([expect.stringContaining(message)]);
});

it("accepts a change stream whose positions are lost, and then skips nothing", () => {
  const output = { sqlx: { url, table: "t", columns: "auto" } };
  expect(check({ input: CDC, output })).toMatchObject({ errors: [], positions: { isIntact: true } });
  const joined = check({ input: { ...CDC, middlewares: [JOIN] }, output });
  expect(joined).toMatchObject({ errors: [], positions: { isIntact: false } });
});
