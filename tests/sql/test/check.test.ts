import { checkConfiguration, loadConfiguration } from "@mqb/config";
import { expect, it } from "vitest";
import { registry } from "./databases.ts";

const url = "postgres://app@localhost/shop";

it.each([
  { table: "b", batch_size: 1024, warns: true },
  { table: "b", batch_size: 1, warns: false },
  { table: "other", batch_size: 1024, warns: false },
])("a switch that sends deletes to their own statement: %j", ({ table, batch_size, warns }) => {
  const route = {
    input: { postgres_cdc: { url, publication: "p" } },
    output: {
      switch: {
        metadata_key: "postgres.operation",
        cases: { delete: { sqlx: { url, table, insert_query: `DELETE FROM ${table} WHERE id = \${payload:id}` } } },
        default: { sqlx: { url, table: "b", columns: "auto", key: "id" } },
      },
    },
  };
  const configuration = loadConfiguration([{ name: "c", text: JSON.stringify({ mirror: route }), format: "yaml" }], {});
  const { problems } = checkConfiguration(configuration, registry, { concurrency: 1, batch_size });
  expect(problems.map(({ code }) => code)).toEqual(warns ? ["MQB_LINT_SPLIT_WRITES"] : []);
});
