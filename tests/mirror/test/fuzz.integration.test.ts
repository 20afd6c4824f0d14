import { randomFrom } from "@mqb/testkit";
import { expect, it } from "vitest";
import { createSource } from "../src/databases/index.ts";
import { fuzz } from "../src/fuzz-run.ts";
import { describeRun } from "../src/report.ts";
import { fuzzSteps } from "../src/steps/steps-run.ts";
import { Workload } from "../src/workload/workload.ts";

it.concurrent.for([
  { seed: 112, source: "postgres", target: "postgres" },
  { seed: 103, source: "postgres", target: "mariadb" },
  { seed: 110, source: "mariadb", target: "sqlite" },
  { seed: 101, source: "mariadb", target: "postgres" },
  { seed: 3, source: "postgres", target: "mongodb", rounds: 1 },
] as const)("mirrors the random workload $seed from $source to $target", async (options, { expect, signal }) => {
  const result = await fuzz({ ...options, signal });
  expect(result.findings, [...result.transcript, describeRun(result)].join("\n")).toEqual([]);
});

// Each has a filter and a mask. The first hashes the key and passes through Kafka, and the second is a mirror with a mapping.
it.concurrent.for([
  { seed: 526, source: "postgres", target: "postgres" },
  { seed: 307, source: "mariadb", target: "sqlite" },
  { seed: 53, source: "mongodb", target: "mariadb" },
] as const)("applies the random steps $seed from $source to $target", async (options, { expect, signal }) => {
  const result = await fuzzSteps({ ...options, rounds: 1, hasFaults: false, signal });
  expect(result.findings, [...result.transcript, describeRun(result)].join("\n")).toEqual([]);
});

it.each(["postgres", "mariadb"] as const)(
  "repeats a seed's workload on %s, without DDL in dml mode",
  async (server) => {
    const record = async (): Promise<string[]> => {
      await using source = await createSource(server);
      const statements: string[] = [];
      const afterStatement = (sql: string): void => void statements.push(sql.replaceAll(source.name, "db"));
      const workload = new Workload(source, { random: randomFrom(1), afterStatement });
      await workload.setUp();
      const tables = await source.tables();
      for (let step = 0; step < 20; step++) await workload.step("dml");
      expect(await source.tables()).toEqual(tables);
      for (let step = 0; step < 10; step++) await workload.step("migrations");
      return statements;
    };
    expect(await record()).toEqual(await record());
  },
);
