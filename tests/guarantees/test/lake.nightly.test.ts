import { setTimeout as sleep } from "node:timers/promises";
import { eventually, integer, randomFrom, runProcess } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { CLI, createLake, createTopic, PLUGINS } from "./lake.ts";
import { usePython } from "./python.ts";
import { drain, orderFile, tempDir } from "./support.ts";

const ROLL_INTERVAL_MS = 2000;
const DAYS = ["2026-01-01", "2026-01-02", "2026-01-03"];

const evaluate = usePython("pyarrow.dataset");

it.each([
  [1, 10],
  [2, 4],
])(
  "Kafka to Parquet by event date is one exact table with %i processes and %i kills",
  { timeout: 600_000 },
  async (count, kills) => {
    const [lake, topic, dir] = [await createLake(), await createTopic(), await tempDir()];
    const output = { ...lake.location, format: "parquet", partition_time: "at", roll_interval_ms: ROLL_INTERVAL_MS };
    const consumer_options = [
      ["session.timeout.ms", "6000"],
      ["heartbeat.interval.ms", "500"],
    ];
    const route = { input: { kafka: { ...topic.input, consumer_options } }, output: { object_store: output } };
    await dir.write(
      "mqb.json",
      JSON.stringify({ routes: { lake: { ...route, required_delivery: "effectively_once" } } }),
    );
    const start = () => runProcess({ args: [CLI, "run", "-c", "mqb.json", ...PLUGINS], cwd: dir.path });
    const processes = Array.from({ length: count }, start);
    onTestFinished(async () => void (await Promise.all(processes.map((one) => one.kill()))));

    const startedAt = Date.now();
    const state = { produced: 0, addedAt: Infinity, isLive: true };
    const producing = (async () => {
      while (state.isLive) {
        const id = state.produced;

        const row = { id, at: `${DAYS[(id % 7) % 3]}T12:00:00Z`, price: 10 + (id % 2) / 2, note: id < 2 ? null : "n" };
        await topic.produce([{ ...row, ...(id >= state.addedAt && { added: id }) }]);
        state.produced += 1;
        await sleep(100);
      }
    })();
    onTestFinished(() => {
      state.isLive = false;
      return producing;
    });
    await eventually(() => state.produced > 3, "the first records", 60_000);

    const random = randomFrom(count);
    const positions = () => lake.get("lake/_mqb/positions.state").then(String, () => "");
    for (let kill = 0; kill < kills; kill++) {
      if (kill === kills / 2) state.addedAt = state.produced + 1;
      const before = await topic.committed();
      await Promise.race([
        eventually(async () => (await topic.committed()) > before, "progress", 60_000),
        ...processes.map(({ ended }) => ended),
      ]).catch(() => {});
      expect(await topic.committed(), processes.map(({ stderr }) => stderr).join()).toBeGreaterThan(before);
      // Every other kill aims between the commit point and the last file.
      const deadline = Date.now() + 3 * ROLL_INTERVAL_MS;
      if (kill % 2 === 0) while (Date.now() < deadline && !(await positions()).includes("pending"));
      else await sleep(integer(random, 0, ROLL_INTERVAL_MS));
      await processes[kill % count]!.kill("SIGKILL");
      processes[kill % count] = start();
    }
    state.isLive = false;
    await producing;
    await eventually(async () => (await topic.committed()) === state.produced, "the last commit", 120_000);
    for (const one of processes) await one.kill("SIGTERM");
    const intervals = (Date.now() - startedAt) / ROLL_INTERVAL_MS;

    const keys = await lake.keys();
    await lake.download(dir);
    const ids = Array.from({ length: state.produced }, (_, id) => id);
    const query = (text: string) => evaluate<unknown[][]>(dir.path, `sql(${JSON.stringify(text)})`);
    expect(await query("SELECT id, dt::text, price, note FROM 'lake/**/*.parquet' ORDER BY id")).toEqual(
      ids.map((id) => [id, DAYS[(id % 7) % 3], 10 + (id % 2) / 2, id < 2 ? null : "n"]),
    );
    expect(
      await query("SELECT added FROM read_parquet('lake/**/*.parquet', union_by_name = true) ORDER BY id"),
    ).toEqual(ids.map((id) => [id >= state.addedAt ? id : null]));
    // A rebalance or a new column also completes the open files.
    const objects = keys.filter((key) => key.endsWith(".parquet")).length;
    expect(objects).toBeLessThanOrEqual(count * DAYS.length * (intervals + 2 * kills));
    console.log(`${state.produced} records in ${objects} objects after ${Math.round(intervals)} intervals`);
  },
);

it("DuckDB, pyarrow and mqb read the values of partition folders back", { timeout: 120_000 }, async () => {
  const dir = await tempDir();
  const values = ["de", "a/b", "", "NULL", null, "ü x+", "50%", "a=b", "..", "*", "_x", "a\\b", "?#\n"];
  const input = await orderFile(values.map((k, id) => JSON.stringify({ id, k })));
  await drain({ input, output: { file: { path: dir.file("lake"), format: "parquet", partition_by: "k" } } });
  const duckdb = `[row[0] for row in sql("SELECT k FROM 'lake/**/*.parquet' ORDER BY id")]`;
  const pyarrow = `pyarrow.dataset.dataset("lake", partitioning="hive").to_table().sort_by("id")["k"].to_pylist()`;
  expect(await evaluate(dir.path, `[${duckdb}, ${pyarrow}]`)).toEqual([values, values]);
  await drain({
    input: { file: { path: dir.file("lake"), format: "parquet", hive_partitioning: true } },
    output: { file: { path: dir.file("out"), format: "raw" } },
  });
  const rows = (await dir.read("out"))
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as { id: number; k: unknown });
  expect(rows.sort((a, b) => a.id - b.id).map(({ k }) => k)).toEqual(values);
});
