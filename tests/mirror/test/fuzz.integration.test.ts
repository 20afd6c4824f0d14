import { randomFrom } from "@mqb/testkit";
import { expect, it } from "vitest";
import { createSource } from "../src/databases/index.ts";
import { fuzz } from "../src/fuzz-run.ts";
import { describeRun } from "../src/report.ts";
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
