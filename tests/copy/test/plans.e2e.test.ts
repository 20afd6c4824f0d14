import { API_VERSION, definePlugin, type SchemeDefinition } from "@mqb/sdk";
import { tableTraits } from "@mqb/sdk/commands";
import sqlite from "@mqb/sqlite";
import { expect, it } from "vitest";
import { cases, isEssential, MODES, SOURCES, TARGETS } from "./plans/cases.ts";
import { createPlanner, importSource } from "./plans/planner.ts";
import { type Plan, report } from "./plans/report.ts";

const IS_NIGHTLY = process.env["MQB_TEST_NIGHTLY"] === "1";

// After an intended change: MQB_TEST_NIGHTLY=1 pnpm vitest run tests/copy/test/plans.e2e.test.ts --update
it("plans each source, target and mode as recorded", async () => {
  const plan = await createPlanner();

  const plans: Plan[] = [];
  for (const { source, target, mode } of cases()) {
    if (!IS_NIGHTLY && !isEssential({ source, target, mode })) continue;
    plans.push({ source, target, mode, lines: await plan(SOURCES[source]!, TARGETS[target]!, MODES[mode]) });
  }

  await expect(report(plans.filter(isEssential))).toMatchFileSnapshot("plans/essential.txt");
  if (IS_NIGHTLY) await expect(report(plans)).toMatchFileSnapshot("plans/recorded.txt");
});

it.each([
  ["amqp://host?exchange=failed&subscribe_mode=true", "require_subscriber"],
  ["nats://host/failed", "strict_stream"],
])("does not let %s discard a dead letter", async (uri, option) => {
  const plan = await createPlanner();
  const lines = await plan(SOURCES["csv"]!, `out.jsonl|dlq?endpoint=${encodeURIComponent(uri)}`, MODES["plain"]);

  expect(lines.join()).toContain(`"${option}":true`);
});

const POSTGRES = "postgres://app@host/shop?table=t";

it.each([
  ["a SQL table", POSTGRES],
  ["a ClickHouse table", "clickhouse://host/shop?table=t"],
  ["dead letters in SQL", `out.jsonl|dlq?endpoint=${encodeURIComponent(POSTGRES)}`],
  ["dead letters in ClickHouse", `out.jsonl|dlq?endpoint=${encodeURIComponent("clickhouse://host/shop?table=t")}`],
  ["a lookup", `out.jsonl|lookup?into=a&from=${encodeURIComponent("postgres://app@host/shop?lookup_query=select 1")}`],
])("gives %s the standard values, unless the copy has the defaults of a route", async (_, target) => {
  const plan = await createPlanner();
  const planned = async (flags: object) => (await plan("in.jsonl", target, flags)).join();

  expect(await planned({})).toMatch(/value_format\W+standard/);
  expect(await planned({ route_defaults: true })).not.toMatch(/value_format|^error/);
});

/** SQLite as a third party would provide it: the endpoint `acme`, for URIs such as `acme://a.db`. */
function acme(overrides: object = {}) {
  const scheme = sqlite.schemes!["sqlite"] as SchemeDefinition;
  return definePlugin({
    name: "mqb-plugin-acme",
    apiVersion: API_VERSION,
    endpoints: { acme: { ...sqlite.endpoints!["sqlx"]!, aliases: [], ...overrides } },
    schemes: { acme: { ...scheme, endpoint: "acme" } },
  });
}

it.each(["sqlite", "sqlite_db"])("gives a connector with another name the plans of %s", async (name) => {
  const plan = await createPlanner([acme(), sqlite]);
  const uriOf = (uris: typeof SOURCES, key: string) =>
    key === name ? uris[key]!.replace("sqlite:", "acme:") : uris[key]!;

  for (const { source, target, mode } of cases()) {
    if ((source !== name && target !== name) || !["plain", "overwrite"].includes(mode)) continue;

    const expected = await plan(SOURCES[source]!, TARGETS[target]!, MODES[mode]);
    const actual = await plan(uriOf(SOURCES, source), uriOf(TARGETS, target), MODES[mode]);
    // A plan names an endpoint by its type, and an error by its scheme.
    const renamed = actual.map((line) => line.replaceAll("acme", line.startsWith("error:") ? "sqlite" : "sqlx"));
    expect(renamed, `${source} to ${target}`).toEqual(expected);
  }
});

it.each([
  ["mongo", 'json_mode = "plain"'],
  ["csv", '"backslash_null":true'],
  ["webhook", "decode_forms = true"],
  ["kafka", '"rows_only":true'],
])("configures the source %s for a table by the target's traits alone", async (source, setting) => {
  const planWith = async (commands: object) => {
    const plan = await createPlanner([acme({ commands }), sqlite]);
    return (await plan(SOURCES[source]!, "acme://b.db?table=orders")).join("\n");
  };

  expect(await planWith({ traits: () => tableTraits("orders", "b.db") })).toContain(setting);
  expect(await planWith({})).not.toContain(setting);
});

const isOption = (line: string) => /^(?:input|output)\.(?!middlewares)/.test(line);

it("configures both ends the same with a step that only counts", async () => {
  const plan = await createPlanner();

  for (const source of ["stdio", "json", "jsonl", "csv", "mongo", "mqtt_all", "sqs", "webhook"]) {
    for (const target of ["jsonl", "sqlite_db", "mongo", "sqs"]) {
      const [from, to] = [SOURCES[source]!, TARGETS[target]!];
      const counted = await plan(`${from}|metrics`, `${to}|metrics|retry`);
      expect(counted.filter(isOption), `${source} to ${target}`).toEqual((await plan(from, to)).filter(isOption));
    }
  }
});

it.each(["filter?price > 5", "edit?compute.a=b", "deduplication?key=id", "third_party?price > 5"])(
  "gives the step %s the same values for every target",
  async (step) => {
    const { filter } = (await importSource("plugins/standard/src/index.ts")).default.middlewares;
    const { default: expressions } = await importSource("plugins/expression/src/index.ts");
    const middlewares = { third_party: { ...filter, aliases: [] } };
    const plan = await createPlanner([
      definePlugin({ name: "steps", apiVersion: API_VERSION, middlewares }),
      expressions,
    ]);

    for (const source of ["stdio", "json", "csv", "s3_csv", "http_csv", "webhook", "mongo", "sqs"]) {
      const inputFor = async (target: string) => {
        const lines = await plan(`${SOURCES[source]}|${step}`, TARGETS[target]!);
        const options = lines.filter((line) => isOption(line) && line.startsWith("input"));
        return options.map((line) => line.replace('"annotated"', '"plain"'));
      };

      const expected = await inputFor("sqlite");
      expect(expected, source).not.toEqual([]);
      for (const target of ["json", "http", "kafka", "mongo"])
        expect(await inputFor(target), `${source} to ${target}`).toEqual(expected);
    }
  },
);
