import { existsSync, readdirSync } from "node:fs";
import { cp, readFile } from "node:fs/promises";
import aggregate from "@mqb/aggregate";
import { createBridge, createRegistry } from "@mqb/core";
import dedup from "@mqb/dedup";
import expression from "@mqb/expression";
import file from "@mqb/file";
import lookup from "@mqb/lookup";
import standard from "@mqb/standard";
import { TempDir } from "@mqb/testkit";
import transform from "@mqb/transform";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import plugin from "../src/index.ts";
import { contents, masked } from "./contents.ts";

/** Recorded runs of mq-bridge. */
const folder = new URL("./vectors/", import.meta.url);
const registry = createRegistry([standard, file, lookup, transform, expression, aggregate, dedup, plugin]);

interface Vector {
  readonly outputs: Readonly<Record<string, { readonly expected: string; readonly normalised?: string }>>;
  readonly exit_code: number;
}

async function run(name: string): Promise<void> {
  await using dir = await TempDir.create();
  await cp(new URL(`${name}/`, folder), dir.path, { recursive: true });
  const vector = JSON.parse(await dir.read("vector.json")) as Vector;
  const config = (await dir.read("config.yaml")).replaceAll("${W}", dir.path);
  const { routes } = parse(config) as { readonly routes: Readonly<Record<string, unknown>> };
  const patience = vector.exit_code === 0 && { startup_timeout_ms: 60_000 };
  const outcome = await outcomeOf({ ...patience, ...(routes["r"] as object) }, dir.path);
  expect(outcome).toBe(vector.exit_code === 0 ? "completed" : "failed");
  for (const [output, { expected }] of Object.entries(vector.outputs)) {
    // `ours.*` records a deviation listed in docs/compatibility.md.
    const wanted = await dir.read(existsSync(dir.file(`ours.${output}`)) ? `ours.${output}` : expected);
    if (output !== "dump.sql") {
      const actual = existsSync(dir.file(output)) ? await readFile(dir.file(output), "utf8") : "";
      expect(comparable(actual, output), output).toEqual(comparable(wanted, output));
    } else {
      const database = ["cp.db", "d.db", "a.db"].find((candidate) => existsSync(dir.file(candidate))) ?? "s.db";
      // The recorder generated the route's name.
      const named = wanted.replace(/ui_collector_route_[0-9a-f]+/g, "r");
      const sql = named.replace(/^(?:DELETE FROM|INSERT INTO) "sqlite_sequence".*$/gm, "");
      expect(await contents(dir.file(database))).toEqual(await contents(":memory:", sql));
    }
  }
}

async function outcomeOf(route: unknown, baseDir: string): Promise<string> {
  try {
    const running = createBridge({ registry, baseDir }).route("r", route);
    await running.start();
    return (await running.done).outcome;
  } catch {
    return "failed";
  }
}

/** mq-bridge writes the keys of an expression's result in random order. */
function comparable(text: string, name: string): unknown {
  const clean = masked(text);
  if (name.endsWith(".json")) return JSON.parse(clean.replace(/"<MS>"|<MS>/g, "0")) as unknown;
  const lines = clean.split("\n").filter((line) => line !== "");
  if (!lines.every((line) => line.startsWith('{"message_id"'))) return lines;
  return lines.map((line) => {
    const { payload, ...rest } = JSON.parse(line) as { readonly payload?: string };
    return { ...rest, payload: payload?.startsWith("{") ? (JSON.parse(payload) as unknown) : payload };
  });
}

describe("recorded runs of mq-bridge", () => {
  it.each(readdirSync(folder).sort())("%s", run);
});
