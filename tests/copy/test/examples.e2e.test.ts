import { readdirSync, readFileSync } from "node:fs";
import type { Plugin } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import type { Example } from "@mqb/sdk/commands";
import { commandsOf, ROOT } from "./shell.ts";

const tests = readdirSync(`${ROOT}/tests/copy/test`)
  .filter((name) => name.endsWith(".test.ts"))
  .map((name) => readFileSync(`${ROOT}/tests/copy/test/${name}`, "utf8"));
const recipes = tests.flatMap((text) => [...text.matchAll(/= recipe\("([\w/-]+)"\)/g)].map((match) => match[1]));
const tested = new Set(recipes.flatMap((name) => commandsOf(`docs/${name}.md`)));

it("every example of mqb describe is a command of a tested recipe, or is written in a test", async () => {
  const examples: Example[] = [];
  for (const name of readdirSync(`${ROOT}/plugins`)) {
    const { default: plugin } = (await import(`${ROOT}/plugins/${name}/dist/index.js`)) as { default: Plugin };
    const definitions = [...Object.values(plugin.endpoints ?? {}), ...Object.values(plugin.middlewares ?? {})];
    examples.push(...definitions.flatMap((definition) => definition.commands?.examples ?? []));
  }
  expect(examples.length).toBeGreaterThan(30);
  // The backslashes are the escapes of string literals.
  const sources = tests.join("\n").replaceAll("\\", "");
  const isTested = (command: string) => tested.has(command) || sources.includes(command);
  expect(examples.map(({ command }) => command).filter((command) => !isTested(command))).toEqual([]);
});

it("every command of the README's table is a command of a tested recipe", () => {
  const cells = [...readFileSync(`${ROOT}/README.md`, "utf8").matchAll(/\| `(mqb copy .*)` \|$/gm)];
  const commands = cells.map((match) => match[1]!.replaceAll("\\|", "|"));
  expect(commands).toHaveLength(5);
  expect(commands.filter((command) => !tested.has(command))).toEqual([]);
});
