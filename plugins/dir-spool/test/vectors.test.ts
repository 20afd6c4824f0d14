import { cp, readdir, readFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { createBridge, createRegistry } from "@mqb/core";
import file from "@mqb/file";
import standard from "@mqb/standard";
import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { parse } from "yaml";
import plugin from "../src/index.ts";

const VECTORS = new URL("vectors/", import.meta.url);
const UUID7 = /[\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-[\da-f]{4}-[\da-f]{12}/g;

async function contents(root: string): Promise<Record<string, string>> {
  const files: Record<string, string> = {};
  for (const entry of await readdir(root, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile()) files[relative(root, path)] = await readFile(path, "latin1");
  }
  return files;
}

function records(text: string): unknown[] {
  return text
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line.replace(UUID7, "<UUID7>")) as unknown);
}

it.each(await readdir(VECTORS))("matches the recorded mq-bridge run %s", async (name) => {
  await using dir = await TempDir.create();
  await cp(new URL(name, VECTORS), dir.path, { recursive: true });
  const { routes } = parse(await dir.read("config.yaml")) as { routes: { r: unknown } };
  const registry = createRegistry([standard, file, plugin]);
  const route = createBridge({ registry, baseDir: dir.path }).route("r", routes.r);
  await route.start();
  expect(await route.done).toMatchObject({ outcome: "completed" });
  expect(await contents(dir.file("spool"))).toEqual(await contents(dir.file("expected", "spool")));
  if (!name.includes("read")) return;
  expect(records(await dir.read("out.jsonl"))).toEqual(records(await dir.read("expected.out.jsonl.norm")));
});
