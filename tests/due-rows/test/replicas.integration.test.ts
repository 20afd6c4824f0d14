import { eventually } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { lockServer } from "../../../scripts/testing/server-control.ts";
import { createTopic } from "./kafka.ts";
import { createDatabase } from "./postgres.ts";
import { createProject, groupBy, linesOf, type Row, readings, server, uniqueName, WINDOW } from "./project.ts";

const PATIENT = { timeout: 180_000, interval: 250 };
const spare = lockServer("postgres-spare");

async function clickhouse(sql: string): Promise<Row[]> {
  const { origin, username, password } = new URL(server("CLICKHOUSE"));
  const headers = { "X-ClickHouse-User": username, "X-ClickHouse-Key": password };
  const settings = "default_format=JSONEachRow&date_time_output_format=iso";
  const response = await fetch(`${origin}/?${settings}`, { method: "POST", body: sql, headers });
  const lines = (await response.text()).split("\n").filter(Boolean);
  return response.ok ? lines.map((line) => JSON.parse(line)) : [];
}

it("ends equal to a GROUP BY with uneven partitions, two replicas, kill -9 and a database restart", async () => {
  const [project, database, topic] = [
    await createProject(),
    await createDatabase("POSTGRES_SPARE"),
    await createTopic(4),
  ];
  const table = uniqueName();
  onTestFinished(async () => void (await clickhouse(`DROP TABLE IF EXISTS ${table}`)));
  // Every partition covers the same minutes, so the small ones reach the last minute long before the large one.
  const partitions = [30_000, 3000, 60, 0].map((count) => readings(count, 20));
  for (const [partition, some] of partitions.entries()) await topic.send(partition, some);

  const route = (to: string) => ({
    from: topic.source,
    steps: [{ limiter: { messages_per_second: 1500 } }, { window: { ...WINDOW, grace: "1s", store: database.url } }],
    to,
    dead_letter: "late.jsonl",
  });
  await project.configure({
    [`${table}_pg`]: route(`${database.url}?table=totals&key=window_start,sensor`),
    [`${table}_ch`]: route(
      `${server("CLICKHOUSE").replace("http:", "clickhouse:")}?table=${table}&key=window_start,sensor`,
    ),
    // Without a key, no row can be corrected, so one that was sent too early would show.
    [`${table}_log`]: route(`${database.url}?table=appended`),
  });

  const counted = () => database.countedBy(`${table}_pg`);
  const reach = (count: number) =>
    eventually(async () => (await counted()) >= count, `${count} counted`, PATIENT.timeout);
  const replicas = [project.serve(), project.serve()];
  for (const [index, count] of [5000, 12_000].entries()) {
    await reach(count);
    await replicas[index]!.kill();
    replicas.push(project.serve());
  }
  await reach(20_000);
  expect(await counted()).toBeLessThan(33_060);
  await spare.restart();

  const targets = async () => ({
    postgres: linesOf(await database.select("SELECT * FROM totals")),
    clickhouse: linesOf(await clickhouse(`SELECT * FROM ${table} FINAL`)),
  });
  const expected = groupBy(partitions.flat());
  await expect.poll(targets, PATIENT).toEqual({ postgres: expected, clickhouse: expected });
  await expect
    .poll(async () => linesOf(await database.select("SELECT DISTINCT * FROM appended")), PATIENT)
    .toEqual(expected);
  expect(project.read("late.jsonl")).toEqual([]);

  // A late message corrects the keyed targets, and is a dead letter of the third route.
  const late = partitions[0]!.slice(0, 1);
  await topic.send(3, late);
  const corrected = groupBy([...partitions.flat(), ...late]);
  await expect.poll(targets, PATIENT).toEqual({ postgres: corrected, clickhouse: corrected });
  await expect.poll(() => JSON.stringify(project.read("late.jsonl")), PATIENT).toContain("MQB_WINDOW_LATE");
  expect(project.read("late.jsonl")).toHaveLength(1);
}, 600_000);

it("takes Kafka's timestamp as the time, in a route and in a copy", async () => {
  const [project, topic] = [await createProject(), await createTopic(2)];
  const all = readings(500, 5);
  await topic.send(1, all);
  const window = { ...WINDOW, time: undefined, store: "sqlite:windows.db" };
  await project.configure({
    [uniqueName()]: { from: topic.source, steps: [{ window }], to: "out.jsonl", on_error: "drop" },
  });

  await project.succeed("run", "--drain");
  const step = "window?every=1m&key=sensor&fields.n=count&fields.total=sum(value)";
  await project.succeed("copy", `${topic.source.uri}|${step}`, "copied.jsonl", "--drain");

  expect(linesOf(project.read("out.jsonl"))).toEqual(groupBy(all));
  expect(project.read("copied.jsonl")).toEqual(project.read("out.jsonl"));
});
