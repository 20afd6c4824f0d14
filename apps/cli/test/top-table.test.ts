import { expect, it } from "vitest";
import { renderTop } from "../src/commands/monitor.ts";

type Route = Parameters<typeof renderTop>[0][number]["routes"][number];

const OUTAGE: Route = {
  name: "orders-from-the-european-shops-to-postgres",
  ...{ state: "reconnecting", role: "leader", paused: false, healthy: false, reconnects: 3, drops: [] },
  ...{
    input: { type: "kafka", scheme: "kafka", label: "kafka://broker/orders" },
    output: { type: "sqlx", scheme: "postgres", label: "postgres://db/shop orders" },
    received_per_second: 0,
    delivered_per_second: 0,
  },
  messages: { delivered: 123_456_789, dropped: 12_345 },
  lag: { messages: 812_345, oldest_age_ms: 125_000 },
  failure: { step: "output", since_ms: 0, next_retry_at_ms: 129_000 },
  error: `cannot connect to ${"x".repeat(100)}: connection refused`,
};
const { error: _error, failure: _failure, ...HEALTHY } = { ...OUTAGE, healthy: true };
const MIRROR: Route = {
  ...HEALTHY,
  name: "mirror",
  state: "running",
  role: "paused",
  paused: true,
  lag: { bytes: 4_200_000 },
};
const processes = [OUTAGE, MIRROR].map((route, index) => ({
  pid: 1_234_567 + index,
  responding: true,
  routes: [route],
}));

it("fits 80 columns, and keeps the lag, its age and the failure", () => {
  const lines = renderTop(processes, 80, 125_000);
  expect(lines.filter(({ length }) => length > 80)).toEqual([]);
  expect(lines[1]).toMatch(/^1234567 +orders-from\S*… +reconnecting +0 +812,345 +2m05s /);
  expect(lines[2]).toMatch(/ mirror +paused +0 +4.2MB +- /);
  expect(lines.slice(4).join("").replaceAll(" ", "")).toContain(
    `target failing for 2m05s, next retry in 4s: ${OUTAGE.error}`.replaceAll(" ", ""),
  );
});

it("has every column on a wide terminal", () => {
  expect(renderTop(processes, 200, 125_000)[1]).toMatch(/kafka -> postgres +reconnecting +leader .* 123.5M /);
});
