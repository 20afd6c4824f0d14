import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const copy = (...args: string[]) => folder.mqb(["copy", ...args]);
const output = (): string => readFileSync(`${folder.path}/out.jsonl`, "utf8").trimEnd();

it.each([
  ["epoch.t=ms", '{"t":1767312000123,"n":1.50}', '{"t":"2026-01-02T00:00:00.123Z","n":1.50}'],
  ["epoch.h.time=s", '{"h":{"time":1767312000}}', '{"h":{"time":"2026-01-02T00:00:00Z"}}'],
  ["epoch.t=us", '{"t":"253402300799999999"}', '{"t":"9999-12-31T23:59:59.999999Z"}'],
  ["epoch.t=s", '{"t":-0.25}', '{"t":"1969-12-31T23:59:59.75Z"}'],
  ["epoch.t[*]=s", '{"t":[1.767312E9,null,""]}', '{"t":["2026-01-02T00:00:00Z",null,null]}'],
  ["set.at=${payload:t}&epoch.at=s&remove=t", '{"t":1}', '{"at":"1970-01-01T00:00:01Z"}'],
  ["epoch.t=s&mask=t", '{"t":1}', '{"t":"********************"}'],
  ["compute.t=d(t)", '{"t":1767312000123}', '{"t":"2026-01-02T00:00:00.123Z"}'],
  ["compute.t=d(t)", '{"t":1767312000000}', '{"t":"2026-01-02T00:00:00Z"}'],
])("edit?%s converts %s", async (options, input, expected) => {
  folder.write("in.jsonl", `${input}\n`);
  expect(await copy("in.jsonl", `out.jsonl|edit?${options}`)).toMatchObject({ code: 0 });
  expect(output()).toBe(expected);
});

it.each(["1767312000123", '"soon"', "true", "[1]"])("epoch rejects %s as seconds", async (value) => {
  folder.write("in.jsonl", `{"h":{"t":${value}}}\n`);
  expect(await copy("in.jsonl", "out.jsonl|edit?epoch.h.t=s")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("h.t is not a Unix time in s"),
  });
});

it("leads from a number in a declared Parquet timestamp to epoch", async () => {
  folder.write("in.jsonl", '{"h":{"time":1767312000}}\n');
  const lake = "lake/?format=parquet&schema.h.time=timestamp";
  expect(await copy("in.jsonl", lake)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("'|edit?epoch.h.time=s'"),
  });

  await copy("in.jsonl", `${lake}|edit?epoch.h.time=s`);
  await copy("lake/", "out.jsonl");
  expect(output()).toBe('{"h":{"time":"2026-01-02T00:00:00Z"}}');
});
