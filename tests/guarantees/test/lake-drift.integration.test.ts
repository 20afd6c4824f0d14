import { readFile } from "node:fs/promises";
import { eventually, runProcess } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { CLI, createDatabase, createLake, createTopic, PLUGINS } from "./lake.ts";
import { usePython } from "./python.ts";
import { drain, orderFile, tempDir } from "./support.ts";

const recipe = await readFile(new URL("../../../docs/routes/data-lake.md", import.meta.url), "utf8");
const blocks = (language: string): string[] =>
  Array.from(recipe.matchAll(new RegExp(`\`\`\`${language}\n([^\`]+)`, "g")), ([, code = ""]) => code);
const evaluate = usePython();

it("the lake recipe stores each event once, with kills, while an integer becomes a fraction and a string", {
  timeout: 300_000,
}, async () => {
  const [lake, topic, dir] = [await createLake(), await createTopic(), await tempDir()];
  // Besides the addresses, only two waits differ from the recipe: for a file, and for the session of a killed process.
  const consumer_options = [
    ["session.timeout.ms", "6000"],
    ["heartbeat.interval.ms", "500"],
  ];
  const { url: broker, group_id } = topic.input;
  const from = { uri: `kafka://${broker}/${topic.input.topic}`, group_id, consumer_options };
  const config = blocks("yaml")[0]!
    .replace(/kafka:.*/, JSON.stringify(from))
    .replace(/( +)uri: s3:.*/, `$1uri: ${lake.location.url}\n$1endpoint: ${lake.location.endpoint}`)
    .replace("300000", "500");
  await dir.write("mqb.yaml", config);
  const start = () => runProcess({ args: [CLI, "run", "-c", "mqb.yaml", ...PLUGINS], cwd: dir.path });

  const events: { id: number; created_at: string; discount: number | string; tags: string[] }[] = [];
  const produce = async (discount: number | string) => {
    const first = events.length;
    for (let id = first; id < first + 60; id++)
      events.push({
        id,
        created_at: `2026-01-0${1 + (id % 2)}T12:00:00Z`,
        discount: id % 5 ? 0 : discount,
        tags: first ? ["a"] : [],
      });
    await topic.produce(events.slice(first));
  };
  const committed = () => eventually(async () => (await topic.committed()) === events.length, "the commit", 90_000);
  const storedSchema = async () => String(await lake.get((await lake.keys()).find((key) => key.includes("/schema-"))!));

  await produce(3);
  let mqb = start();
  onTestFinished(async () => void (await mqb.kill()));
  for (const discount of [10.4, "n/a"]) {
    await committed();
    const before = await storedSchema();
    await produce(discount);
    // The schema is stored just before the files that need it, so the kill aims at their commit.
    await eventually(async () => (await storedSchema()) !== before, "the new schema", 90_000);
    await mqb.kill("SIGKILL");
    await produce(discount);
    mqb = start();
  }
  await committed();
  await mqb.kill("SIGTERM");
  expect(mqb.stderr.match(/_mqb_rescued/g)).toHaveLength(1);

  const expected = events.map(({ id, discount }) =>
    typeof discount === "string" ? [id, null, discount] : [id, discount, null],
  );
  await lake.download(dir);
  const [view, rescued] = blocks("sql");
  const query = (text: string) =>
    evaluate<unknown[][]>(dir.path, `sql(${JSON.stringify(view!.replace("s3://lake/orders", "lake") + text)})`);
  expect(await query("SELECT id, discount, _mqb_rescued ->> 'discount' FROM orders ORDER BY id")).toEqual(expected);
  expect(await query(rescued!)).toHaveLength(24);
  expect(await query("SELECT DISTINCT typeof(created_at), typeof(tags) FROM orders")).toEqual([
    ["TIMESTAMP WITH TIME ZONE", "VARCHAR[]"],
  ]);

  const input = { object_store: { ...lake.location, format: "parquet" } };
  await drain({ input, output: { file: { path: dir.file("back.jsonl"), format: "raw" } } });
  const lines = (await dir.read("back.jsonl")).trimEnd().split("\n");
  const rows = lines.map((line) => JSON.parse(line) as { id: number; _mqb_rescued?: object });
  expect(rows.map((row) => ({ ...row, ...row._mqb_rescued })).sort((a, b) => a.id - b.id)).toMatchObject(events);

  const { url, client } = await createDatabase();
  await drain({
    input,
    output: { sqlx: { url, table: "orders", columns: "auto", auto_create_table: true } },
    batch_size: 7,
  });
  const text = "SELECT id::int, discount::float8, _mqb_rescued ->> 'discount' FROM orders ORDER BY id";
  expect((await client.query({ text, rowMode: "array" })).rows).toEqual(expected);
});

it("DuckDB reads an integer beyond 2^53 exactly after its column has widened", async () => {
  const dir = await tempDir();
  const output = { file: { path: `${dir.file("lake")}/`, format: "parquet" } };
  for (const row of ['{"v":1}', '{"v":9007199254740993}', '{"v":10.4}'])
    await drain({ input: await orderFile([row]), output });

  const query = "SELECT rtrim(v::text, '0') FROM read_parquet('lake/*.parquet', union_by_name = true) ORDER BY v";
  expect(await evaluate(dir.path, `sql("${query}")`)).toEqual([["1."], ["10.4"], ["9007199254740993."]]);
});

it("a single object widens its columns for its last row", async () => {
  const [lake, dir] = [await createLake(), await tempDir()];
  const rows = Array.from({ length: 12_000 }, (_, v) => JSON.stringify({ v, filler: "x".repeat(600) }));
  const object = {
    ...lake.location,
    url: `${lake.location.url}/a.parquet`,
    format: "parquet",
    single_object: "replace",
  };
  await drain({ input: await orderFile([...rows, '{"v":"n/a","late":1}']), output: { object_store: object } });

  await lake.download(dir);
  const query = "SELECT count(DISTINCT v), max(v), sum(late) FROM 'lake/a.parquet'";
  expect(await evaluate(dir.path, `sql("${query}")`)).toEqual([[12_001, "n/a", 1]]);
});
