import { describe, expect, it } from "vitest";
import { createDatabase } from "./postgres.ts";
import { createProject, groupBy, linesOf, type Reading, readings, server, uniqueName, WINDOW } from "./project.ts";

const STORES = {
  SQLite: async () => "sqlite:state/windows.db",
  PostgreSQL: async () => (await createDatabase()).url,
  MariaDB: async () => server("MARIADB"),
};
/** A collation, a character set or the length of an id could merge these. */
const SENSORS = [
  "a",
  "A",
  "a ",
  "á",
  "ß",
  "ss",
  "🌡",
  "🌧",
  "",
  "\0",
  "'); --",
  `${"x".repeat(300)}1`,
  `${"x".repeat(300)}2`,
];

describe.each(Object.entries(STORES))("%s", (_, createStore) => {
  /** Each drain reads the new rows of a table, whose cursor gives them positions. */
  async function createRoute() {
    const [project, store, name] = [await createProject(), await createStore(), uniqueName()];
    const from = "sqlite://in.db?table=readings";
    let id = 0;
    return {
      ...project,
      store,
      insert: (all: readonly Reading[]) =>
        project.send(
          `${from}&key=id`,
          all.map((reading) => ({ id: ++id, ...reading })),
        ),
      async drain(options: object = {}) {
        const steps = [{ window: { ...WINDOW, store, ...options } }];
        await project.configure({
          [name]: { from: `${from}&cursor_column=id`, steps, to: "out.jsonl", dead_letter: "late.jsonl" },
        });
        return await project.run("run", "--drain");
      },
    };
  }

  it("keeps similar keys apart, and corrects their rows in the next run", async () => {
    const route = await createRoute();
    const all = readings(1300, 2).map((reading, index) => ({ ...reading, sensor: SENSORS[index % SENSORS.length]! }));

    for (const sent of [all, [...all, ...all]]) {
      await route.insert(all);
      expect(await route.drain({ keep: "1h" })).toMatchObject({
        code: 0,
        output: expect.stringContaining("counts are exact"),
      });
      expect(linesOf(route.read("out.jsonl").slice(-2 * SENSORS.length))).toEqual(groupBy(sent));
    }
    expect(route.read("out.jsonl")).toHaveLength(4 * SENSORS.length);
  });

  it("reports the unfinished windows of a drain, and refuses other options while it has their rows", async () => {
    const route = await createRoute();
    const finished = readings(20, 2);
    await route.insert([...finished, { at: new Date(Date.now() + 3_600_000).toISOString(), sensor: "s", value: 1 }]);

    expect(await route.drain()).toMatchObject({
      code: 0,
      output: expect.stringContaining("keeps 1 row(s) of the unfinished windows"),
    });
    expect(linesOf(route.read("out.jsonl"))).toEqual(groupBy(finished));

    const changed = await route.drain({ every: "5m" });
    expect(changed.code).not.toBe(0);
    expect(changed.output).toMatch(/another value of window.every/);
    expect(await route.drain({ every: "60s", grace: "1m" })).toMatchObject({ code: 0 });
  });

  it("makes dead letters of late, future and invalid messages, and counts the others", async () => {
    const route = await createRoute();
    const all = readings(40, 4);
    await route.insert(all.slice(0, 20));
    await route.drain();

    const future = { ...all[0]!, at: "2999-01-01T00:00:00.000Z" };
    await route.insert([all[0]!, ...all.slice(20, 30), future, { ...all[39]!, value: null! }, ...all.slice(30)]);
    await route.drain();

    expect(linesOf(route.read("out.jsonl"))).toEqual(groupBy(all));
    const codes = JSON.stringify(route.read("late.jsonl")).match(/MQB_WINDOW_\w+/g);
    expect([...new Set(codes)]).toEqual(["MQB_WINDOW_LATE", "MQB_WINDOW_FUTURE", "MQB_WINDOW_INVALID_MESSAGE"]);
    expect(route.read("late.jsonl")).toHaveLength(3);
  });
});

it("refuses a table with other columns as its store, and leaves it alone", async () => {
  const [project, database] = [await createProject(), await createDatabase()];
  await database.query("CREATE TABLE totals (id text PRIMARY KEY, n int)");
  await project.folder.write("in.jsonl", "");
  const steps = [{ window: { ...WINDOW, store: `${database.url}?table=totals` } }];
  await project.configure({ r: { from: "in.jsonl", steps, to: "out.jsonl", on_error: "drop" } });

  const { code, output } = await project.run("run", "--drain");

  expect(code).not.toBe(0);
  expect(output).toContain("has other columns");
  expect(output).not.toContain("test-password");
  expect(await database.query("SELECT * FROM totals")).toEqual([]);
});
