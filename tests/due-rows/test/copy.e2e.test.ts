import { readdirSync } from "node:fs";
import { expect, it } from "vitest";
import { createProject, groupBy, jsonLines, linesOf, readings } from "./project.ts";

const STEP = "window?every=1m&time=at&key=sensor&fields.n=count&fields.total=sum(value)";

async function copy(name: string, content: string, step = STEP, ...flags: string[]) {
  const project = await createProject();
  await project.folder.write(name, content);
  return { ...(await project.run("copy", `${name}|${step}`, "-", ...flags)), project };
}

it("turns an unsorted CSV file into one sorted row per sensor and minute, without a store", async () => {
  const all = readings(20_000, 90).sort((a, b) => a.value - b.value);
  const csv = `at,sensor,value\n${all.map(({ at, sensor, value }) => `${at},${sensor},${value}\n`).join("")}`;

  const { code, stdout, project } = await copy("in.csv", csv);

  const lines = stdout.trim().split("\n");
  expect(code).toBe(0);
  expect(linesOf(lines.map((line) => JSON.parse(line)))).toEqual(groupBy(all));
  expect(lines).toEqual(lines.toSorted());
  expect(readdirSync(project.folder.path)).toEqual(["in.csv"]);
});

it("reads the dates and numbers of a CSV file as people save it", async () => {
  const { stdout } = await copy("in.csv", "at;sensor;value\n31.01.2026 10:00:05;a;0,1\n31.01.2026 10:00:55;a;0,2\n");

  expect(stdout).toBe('{"window_start":"2026-01-31T10:00:00Z","sensor":"a","n":2,"total":0.3}\n');
});

it("takes a decimal comma beside whole numbers, and Unix times, from a CSV file", async () => {
  const { stdout } = await copy("in.csv", "at;sensor;value\n1772359202;007;2,5\n1772359203;007;950\n");

  expect(stdout).toBe('{"window_start":"2026-03-01T10:00:00Z","sensor":"007","n":2,"total":952.5}\n');
});

it("does not take a spreadsheet's day number for a time in 1970", async () => {
  const result = await copy("in.csv", "at,sensor,value\n46094.4168,a,1\n");

  expect(result).toMatchObject({ code: 1, stdout: "", output: expect.stringContaining("a spreadsheet's day number") });
});

it("counts a number and its text as one key, and takes a list of keys with commas", async () => {
  const messages = [7, "7", 7.0, "null", null].map((sensor) => ({ at: "2026-03-01", site: "x", sensor }));

  const { stdout } = await copy(
    "in.jsonl",
    jsonLines(messages),
    "window?every=1d&time=at&key=site,sensor&fields.n=count",
  );

  expect(stdout.match(/"sensor".*/g)).toEqual(['"sensor":7,"n":3}', '"sensor":"null","n":1}', '"sensor":null,"n":1}']);
});

it.each([
  ["the last nanosecond of a minute", "2026-03-01T10:00:59.999999999Z", "2026-03-01T10:00:00Z"],
  ["an offset", "2026-03-01T12:30:10+05:30", "2026-03-01T07:00:00Z"],
  ["Unix seconds", 1_772_359_259.9, "2026-03-01T10:00:00Z"],
  ["Unix milliseconds", 1_772_359_260_000, "2026-03-01T10:01:00Z"],
  ["a time before 1970", "1969-12-31T23:59:30.5Z", "1969-12-31T23:59:00Z"],
  ["a forecast", "2999-01-01", "2999-01-01T00:00:00Z"],
])("finds the window of %s", async (_, at, start) => {
  const { stdout } = await copy("in.jsonl", jsonLines([{ at, sensor: "a", value: 1 }]));

  expect(JSON.parse(stdout).window_start).toBe(start);
});

it("computes each aggregate in the written order, under the last part of each key's path", async () => {
  const fields = ["sum", "min", "max", "last", "mean", "variance"].map((name) => `&fields.${name}=${name}(v)`).join("");
  const messages = [
    { at: "2026-03-01T10:59:00Z", user: { country: "DE" }, site: null, v: 3 },
    { at: "2026-03-01T10:01:00Z", user: { country: "DE" }, site: null, v: "1" },
  ];

  const { stdout } = await copy(
    "in.jsonl",
    jsonLines(messages),
    `window?every=1h&time=at&key=["user.country","site"]${fields}`,
  );

  expect(stdout).toBe(
    '{"window_start":"2026-03-01T10:00:00Z","country":"DE","site":null,"sum":4.0,"min":1.0,"max":3.0,"last":3.0,"mean":2.0,"variance":2.0}\n',
  );
});

it("fails at an invalid record, and writes no incomplete totals if it must stop there", async () => {
  const csv = "at,sensor,value\n2026-03-01 10:00,a,1\n2026-03-01 10:00,a,n/a\n2026-03-01 10:00,a,2\n";

  const stopped = await copy("in.csv", csv, STEP, "--on-error", "fail");
  expect(stopped).toMatchObject({ code: 1, stdout: "" });
  expect(stopped.output).toMatch(/record 2 of in\.csv.*the field value is missing or not a number/);

  const dropped = await copy("in.csv", csv);
  expect(dropped.code).toBe(1);
  expect(JSON.parse(dropped.stdout)).toMatchObject({ n: 2, total: 3 });
});
