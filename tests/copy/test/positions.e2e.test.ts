import { readdirSync } from "node:fs";
import { createRegistry } from "@mqb/core";
import { describe, expect, it } from "vitest";
import { fieldOf, sqliteDatabase } from "./databases.ts";
import { SOURCES, TARGETS } from "./plans/cases.ts";
import { importSource } from "./plans/planner.ts";
import { createShell, ROOT } from "./shell.ts";

const { expandRoute } = await importSource("packages/config/src/expand/expand.ts");
const folders = readdirSync(`${ROOT}/plugins`).filter((name) => !["mcp", "verify"].includes(name));
const plugins = await Promise.all(folders.map((name) => importSource(`plugins/${name}/src/index.ts`)));
const registry = createRegistry(plugins.map((plugin) => plugin.default));

const TABLE = "postgres://u@localhost/shop?table=t&cursor_column=id";
const MORE_SOURCES = {
  sqlite_cursor: "sqlite://a.db?table=t&cursor_column=id",
  mysql_cursor: "mysql://u@a/shop?table=t&cursor_column=id",
  clickhouse_cursor: "clickhouse://a?table=t&cursor_column=id",
  publication: "postgres-cdc://u@a/shop?publication=p",
  meilisearch: "meilisearch://a:7700/books",
  qdrant: "qdrant://a:6333/books",
  http_bulk: { http_bulk: { url: "https://a", read: { path: "/items?offset={cursor}" } } },
  channel: "redis://a?channel=c",
};

/** The options whose values mqb has named. */
function namesIn(config: unknown): string[] {
  const options = JSON.stringify(config ?? {}).matchAll(/"(\w+)":"([^"]*(?:copy[-_]|mqb.route|mqb-step)[^"]*)"/g);
  return Array.from(options, ([, option, value]) => `${option}=${value}`);
}

function copyId(from: unknown, to: string, flags = {}, baseDir = "/data"): string | undefined {
  return namesIn(expandRoute("copy", { from, to }, registry, { copy: { resume: true, ...flags }, baseDir }).config)[0];
}

// A changed name makes the routes and copies of every user start over. Only add lines to this file.
it("names the positions as recorded", async () => {
  const lines = Object.entries({ ...SOURCES, ...MORE_SOURCES }).flatMap(([name, from]) => {
    const { config, problems } = expandRoute("orders", { from, to: "sqlite://b.db?table=t" }, registry);
    const lifecycle = [config?.exit_on_empty ? "ends" : "follows", ...namesIn(config), problems[0]?.level ?? []].flat();
    return [
      `route from ${name}: ${lifecycle.join(" ")}`,
      `copy from ${name}: ${copyId(from, "sqlite://b.db?table=t")}`,
    ];
  });
  for (const [name, to] of Object.entries(TARGETS)) lines.push(`copy to ${name}: ${copyId(TABLE, to)}`);
  for (const route of ["a-b", "a_b", "A_b", "a.b", "../a"]) {
    const { config } = expandRoute(route, { from: SOURCES["pg_cdc"], to: "b.jsonl" }, registry);
    lines.push(`route ${route}: ${namesIn(config).join(" ")}`);
  }
  lines.push(`copy with a selection: ${copyId(`${TABLE}&where=a > 1`, "b.jsonl", { filter: "b == 'x'" })}`);

  const recorded = lines.filter((line) => !line.endsWith("undefined"));
  await expect(`${recorded.join("\n")}\n`).toMatchFileSnapshot("plans/positions.txt");
});

it("gives the spellings of a copy one id, and each other copy its own", () => {
  const groups: Parameters<typeof copyId>[][] = [
    [
      [TABLE, "out.jsonl"],
      ["postgresql://other:secret@127.0.0.1:5432/shop?cursor_column=id&table=public.t&sslmode=require", "./out.jsonl"],
      [
        `${TABLE}&polling_interval_ms=5|metrics`,
        "/data/out.jsonl|retry|limiter?messages_per_second=5",
        { drain: false },
      ],
      [TABLE, "file:out.jsonl|dlq?endpoint=file:dead.jsonl"],
    ],
    [[TABLE, "out.jsonl", {}, "/elsewhere"]],
    [[TABLE.replace("localhost", "db"), "out.jsonl"]],
    [[TABLE.replace("postgres", "mysql"), "out.jsonl"]],
    [[TABLE.replace("shop", "other"), "out.jsonl"]],
    [
      [`${TABLE}&where=a>1 and b<2`, "out.jsonl"],
      [`${TABLE}&where=a > 1  AND b < 2`, "out.jsonl"],
    ],
    [
      [TABLE, "out.jsonl", { filter: "a=='x y'" }],
      [TABLE, 'out.jsonl|filter?expression=a == "x y"'],
    ],
    [[TABLE, "out.jsonl", { filter: "a=='xy'" }]],
    [
      [TABLE, "sqlite://b.db"],
      [TABLE, "sqlite:./b.db?table=t&key=id"],
    ],
    [
      [TABLE, "https://api/in", { drain: true }],
      [TABLE, "https://API:443/in/?bearer_token=secret", { drain: false }],
    ],
    [[TABLE, "https://api/in?tenant=2"]],
    [
      ["kafka://a,b:9092/t", "redis://r?stream=s"],
      ["kafka://b,a:9092/t", "redis://r:6379/0?stream=s&maxlen=9"],
    ],
    [
      [TABLE, "fanout:?to=a.jsonl&to=b.jsonl"],
      [TABLE, "fanout:?to=./a.jsonl&to=b.jsonl"],
    ],
    [[TABLE, "fanout:?to=a.jsonl&to=c.jsonl"]],
  ];

  const ids = groups.map((group) => [...new Set(group.map((copy) => copyId(...copy)))]);
  expect(ids).toEqual(groups.map(() => [expect.stringContaining("copy-")]));
  expect(new Set(ids.flat()).size).toBe(groups.length);
});

describe("the state of steps", () => {
  const byId = { deduplication: { key: "id" } };
  const stores = (steps: object[], to = "b.jsonl", options = {}) =>
    namesIn(expandRoute("r", { from: TABLE, steps, to }, registry, options).config).filter((name) =>
      name.startsWith("store="),
    );

  it("is separate for each step, and stays where it is when others are added", () => {
    const sum = { aggregate: { key: "${payload:id}", into: "sum" } };
    expect(stores([byId, byId, sum])).toMatchInlineSnapshot(`
      [
        "store=file:.mqb/mqb-route-r/aggregate-4a673501.json",
        "store=.mqb/mqb-route-r/deduplication-06f4bbcb-2",
        "store=.mqb/mqb-route-r/deduplication-06f4bbcb",
      ]
    `);
    expect(stores([{ metrics: {} }, { deduplication: { key: "name" } }, byId])[0]).toBe(stores([byId])[0]);
  });

  it("is in memory in a copy and in a full refresh, which also has no position", () => {
    const to = "sqlite://b.db?table=t&load_mode=replace";
    expect(stores([byId], "b.jsonl", { copy: {} })[0]).toContain("=memory:");
    expect(stores([byId], to)[0]).toContain("=memory:");
    expect(namesIn(expandRoute("r", { from: TABLE, to }, registry).config.input)).toEqual([]);
  });
});

it("stops a route whose source has changed until its position is confirmed or reset", async () => {
  const { dir, run, succeed } = await createShell();
  for (const file of ["a.db", "b.db"])
    await sqliteDatabase(dir.file(file)).run("CREATE TABLE t (id INTEGER PRIMARY KEY); INSERT INTO t VALUES (1), (2)");
  await dir.write("c.jsonl", '{"id":9}\n');
  const runFrom = async (from: string) => {
    await dir.write("mqb.yaml", JSON.stringify({ routes: { r: { from, to: "-", exit_on_empty: true } } }));
    const { code, lines, stderr } = await run("mqb run -c mqb.yaml");
    return code === 0 ? fieldOf(lines, "id") : stderr;
  };

  expect(await runFrom("sqlite://a.db?table=t&cursor_column=id")).toEqual([1, 2]);
  expect(await runFrom("sqlite://b.db?table=t&cursor_column=id")).toMatch(/stored for .*a\.db, but .*b\.db/);
  await succeed("mqb checkpoint set -c mqb.yaml --route r --value int:1");
  expect(await runFrom("sqlite://./b.db?table=t&cursor_column=id")).toEqual([2]);

  expect(await runFrom("c.jsonl")).toContain("mqb checkpoint reset --route r");
  await succeed("mqb checkpoint reset -c mqb.yaml --route r");
  expect(await runFrom("c.jsonl")).toEqual([9]);
});

it("reads a table without a cursor once, and warns that a restart repeats it", async () => {
  const { dir, succeed } = await createShell();
  await sqliteDatabase(dir.file("a.db")).run("CREATE TABLE t (id INTEGER); INSERT INTO t VALUES (1)");
  await dir.write("mqb.yaml", JSON.stringify({ routes: { r: { from: "sqlite://a.db?table=t", to: "-" } } }));

  const { lines, stderr } = await succeed("mqb run -c mqb.yaml");
  expect(lines).toEqual(['{"id":1}']);
  expect(stderr).toMatch(/WARN.*each start reads all rows again; set cursor_column/);
});

it("warns until the sources of a sequence have positions", () => {
  const warningsWith = (options: string) => {
    const endpoints = [`kafka://a/old${options}`, `kafka://a/new${options}`];
    return expandRoute("r", { from: { sequence: { endpoints } }, to: "out.jsonl" }, registry).problems;
  };
  expect(warningsWith("")).toMatchObject([{ message: expect.stringContaining("give each one a position") }]);
  expect(warningsWith("?group_id=g")).toEqual([]);
});
