import type { RouteStatus } from "@mqb/core";
import { expect, it } from "vitest";
import { probe } from "../src/metrics/server.ts";

it.each([
  ["running", true, [200, 200, 200]],
  ["standby", true, [200, 200, 200]],
  ["connecting", false, [200, 503, 503]],
  ["reconnecting", false, [200, 200, 503]],
  ["stopping", true, [200, 503, 200]],
  ["failed", false, [200, 503, 503]],
])("liveness, readiness and health of a route that is %s", (state, healthy, expected) => {
  const routes = [{ name: "a", state, healthy } as RouteStatus];
  expect((["/live", "/ready", "/health"] as const).map((path) => probe(path, routes).status)).toEqual(expected);
});

it("reports the state and the error code of a route, but not the text of its error", () => {
  const route = { name: "a", state: "reconnecting", healthy: false, error: "http://host/secret", errorCode: "MQB_X" };
  expect(probe("/health", [route as RouteStatus]).body).toBe("a: reconnecting MQB_X\n");
});
