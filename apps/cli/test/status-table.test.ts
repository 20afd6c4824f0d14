import type { InstanceRecord, Summary } from "@mqb/host";
import { expect, it } from "vitest";
import { stateOf, statusTable } from "../src/commands/status.ts";

const RUNNING: Summary = { running: true, healthy: true, throughput: 0, message_sequence: 8, average_throughput: 2 };

it.each([
  [{}, "running"],
  [{ healthy: false }, "unhealthy"],
  [{ running: false, started_at_ms: 1 }, "unhealthy"],
  [{ running: false }, "idle"],
  [{ running: false, outcome: "completed", error: null }, "completed"],
  [{ running: false, outcome: "completed", error: "error" }, "completed (error)"],
  [{ running: false, outcome: "failed" }, "failed"],
])("names the state of %j", (summary, state) => expect(stateOf({ ...RUNNING, ...summary })).toBe(state));

it("has a row for each route, and one for a process without routes", () => {
  const entity = { id: "orders", label: "orders", summary: { ...RUNNING, pending: 3, capacity: 10 } };
  const route = {
    ...entity,
    input: { ...entity, endpoint: "kafka" },
    output: { ...entity, endpoint: "sqlx", scheme: "postgres" },
  };
  const record = (pid: number, routes: InstanceRecord["routes"]): InstanceRecord => ({
    ...{ schema_version: 1, kind: "cli", application_version: "1", started_at_ms: 0, last_seen_at_ms: 0 },
    ...{ instance_id: "", pid, workspace_id: "", workspace_label: "w", consumers: [], publishers: [], routes },
  });
  const lines = statusTable([record(1, [route]), record(2, []), record(3, [{ ...route, paused: true }])], 4000)
    .trimEnd()
    .split("\n");
  expect(lines.map((line) => line.split(/ {2,}/))).toEqual([
    ["INSTANCE", "NAME", "FLOW", "STATE", "RATE", "AVG", "TOTAL", "PENDING", "UPTIME"],
    ["cli w [1]", "orders", "kafka -> postgres", "running", "-", "2.0/s", "8", "3/10", "4s"],
    ["cli w [2]", "-", "-", "idle", "-", "-", "-", "-", "4s"],
    ["cli w [3]", "orders", "kafka -> postgres", "paused", "-", "2.0/s", "8", "3/10", "4s"],
  ]);
});
