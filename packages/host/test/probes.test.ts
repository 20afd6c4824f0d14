import type { RouteStatus } from "@mqb/core";
import { expect, it } from "vitest";
import { probe } from "../src/metrics/server.ts";

const RUNNING = { phase: "running", listeners: [], awaited: [] } as const;

it.each([
  ["running", true, [200, 200, 200]],
  ["standby", true, [200, 200, 200]],
  ["connecting", false, [200, 200, 503]],
  ["reconnecting", false, [200, 200, 503]],
  ["stopping", true, [200, 200, 200]],
  ["failed", false, [200, 503, 503]],
])("liveness, readiness and health of a route that has been ready and is %s", (state, healthy, expected) => {
  const routes = [{ name: "a", state, healthy } as RouteStatus];
  expect((["/live", "/ready", "/health"] as const).map((path) => probe(path, routes, RUNNING).status)).toEqual(
    expected,
  );
});

it("reports the state and the error code of a route, but not the text of its error", () => {
  const route = { name: "a", state: "reconnecting", healthy: false, error: "http://host/secret", errorCode: "MQB_X" };
  expect(probe("/health", [route as RouteStatus], RUNNING).body).toBe("a: reconnecting MQB_X\n");
});

it.each(["starting", "stopping"] as const)("a process that is %s is not ready", (phase) => {
  expect(probe("/ready", [], { ...RUNNING, phase })).toEqual({ status: 503, body: `${phase}\n` });
});

it("a failed route takes the others out of service only if it is a listener", () => {
  const routes = [
    { name: "a", state: "failed" },
    { name: "b", state: "running" },
  ] as RouteStatus[];
  expect(probe("/ready", routes, { ...RUNNING, listeners: ["b"] }).status).toBe(200);
  expect(probe("/ready", routes, { ...RUNNING, listeners: ["a"] }).body).toBe("a: failed\n");
});

it("a process is not ready while a route has never been, and names that route", () => {
  const routes = [
    { name: "a", state: "running" },
    { name: "b", state: "connecting", errorCode: "MQB_X" },
    { name: "c", state: "failed" },
  ] as RouteStatus[];
  const state = { ...RUNNING, awaited: ["b", "c", "d"] };

  expect(probe("/ready", routes, state)).toEqual({ status: 503, body: "b: connecting MQB_X\nc: failed\nd: invalid\n" });
  expect(probe("/live", routes, state).status).toBe(200);
});
