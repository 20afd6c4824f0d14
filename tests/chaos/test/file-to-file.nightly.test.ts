import { expect, it } from "vitest";
import { runChaosTest } from "../src/chaos-test.ts";
import { fileToFile, fileToFileDedup } from "../src/pairs/file-to-file.ts";

it("a file route preserves every row and its order across kills and clock jumps", async () => {
  const { failures, eventsUnderLoad } = await runChaosTest(fileToFile, {
    rounds: 12,
    seed: 3,
    events: ["kill", "clock jump"],
  });
  expect(failures).toEqual([]);
  expect(eventsUnderLoad).toBeGreaterThanOrEqual(6);
}, 120_000);

it("a file route neither loses nor duplicates rows across graceful shutdowns", async () => {
  const { failures, maxDuplicates } = await runChaosTest(fileToFile, { rounds: 12, seed: 3, events: ["terminate"] });
  expect({ failures, maxDuplicates }).toEqual({ failures: [], maxDuplicates: 0 });
}, 120_000);

it("a file route loses no rows when the deduplication disk fills up", async () => {
  const options = { rounds: 6, seed: 3, events: ["kill", "state disk full"] as const };
  expect((await runChaosTest(fileToFileDedup, options)).failures).toEqual([]);
}, 120_000);

it("the chaos test detects a route that commits too early", async () => {
  const { rowCounts, failures } = await runChaosTest(fileToFile, {
    rounds: 8,
    seed: 3,
    events: ["kill"],
    fault: "commits-early",
  });
  expect(rowCounts.lost).toBeGreaterThan(0);
  expect(failures).toContain(`${rowCounts.lost} rows lost`);
}, 120_000);
