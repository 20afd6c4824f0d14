import { randomUUID } from "node:crypto";
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { runProcess, TempDir } from "@mqb/testkit";
import { expect, onTestFinished } from "vitest";

const MQB = fileURLToPath(new URL("../../../mqb", import.meta.url));

const MINUTE = 60_000;
/** The options of a window over `Reading`s. */
export const WINDOW = { every: "1m", time: "at", key: "sensor", fields: { n: "count", total: "sum(value)" } };

export interface Reading {
  at: string;
  sensor: string;
  value: number;
}

export interface Row {
  window_start: string | Date;
  sensor: string;
  n: number | string;
  total: number | string;
}

export function server(name: string): string {
  const url = process.env[`MQB_TEST_${name}_URL`];
  if (!url) throw new Error(`MQB_TEST_${name}_URL is not set`);
  return url;
}

export function uniqueName(): string {
  return `totals${randomUUID().replaceAll("-", "").slice(0, 16)}`;
}

/** Readings that are spread evenly over some minutes, which ended an hour ago. */
export function readings(count: number, minutes: number, sensors = 7): Reading[] {
  const start = Math.floor(Date.now() / MINUTE - 60 - minutes) * MINUTE;
  return Array.from({ length: count }, (_, index) => ({
    at: new Date(start + Math.floor((index * minutes * MINUTE) / count)).toISOString(),
    sensor: `s${index % sensors}`,
    value: (index % 101) / 4,
  }));
}

/** What `GROUP BY minute, sensor` gives, in the form of `linesOf`. The values are quarters, so doubles add them exactly. */
export function groupBy(all: readonly Reading[]): string[] {
  const groups = Map.groupBy(all, ({ at, sensor }) => `${at.slice(0, 16)} ${sensor}`);
  return Array.from(
    groups,
    ([key, some]) => `${key} ${some.length} ${some.reduce((sum, { value }) => sum + value, 0)}`,
  ).sort();
}

export function linesOf(rows: readonly Row[]): string[] {
  const minute = (start: Row["window_start"]) => new Date(start).toISOString().slice(0, 16);
  return rows.map((row) => `${minute(row.window_start)} ${row.sensor} ${row.n} ${Number(row.total)}`).sort();
}

export function jsonLines(values: readonly object[]): string {
  return values.map((value) => `${JSON.stringify(value)}\n`).join("");
}

/** A folder in which the built command runs. */
export async function createProject() {
  const folder = await TempDir.create();
  onTestFinished(() => folder.remove());

  const start = (...args: string[]) => {
    const mqb = runProcess({ command: MQB, args, cwd: folder.path, env: { MQB_NO_BUILD: "1", NO_COLOR: "1" } });
    onTestFinished(() => mqb[Symbol.asyncDispose]());
    return mqb;
  };
  const run = async (...args: string[]) => {
    const mqb = start(...args);
    return { code: (await mqb.ended).code, stdout: mqb.stdout, output: mqb.stdout + mqb.stderr };
  };
  const succeed = async (...args: string[]) => {
    const result = await run(...args);
    expect(result.code, result.output).toBe(0);
    return result;
  };

  return {
    folder,
    start,
    run,
    succeed,
    serve: () => start("run", "--no-ui", "--no-metrics"),
    configure: (routes: object) => folder.write("mqb.yaml", JSON.stringify({ routes })),
    /** The complete lines of a JSON Lines file, which may not exist yet. */
    read<T = Row>(file: string): T[] {
      const text = existsSync(folder.file(file)) ? readFileSync(folder.file(file), "utf8") : "";
      return text
        .split("\n")
        .slice(0, -1)
        .map((line) => JSON.parse(line));
    },
    append: (file: string, messages: readonly object[]) => appendFileSync(folder.file(file), jsonLines(messages)),
    async send(target: string, messages: readonly object[]) {
      await folder.write("send.jsonl", jsonLines(messages));
      await succeed("copy", "send.jsonl", target);
    },
  };
}
