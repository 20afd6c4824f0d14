import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const pluginAt = (name: string) => ["--plugin", fileURLToPath(new URL(`../../../plugins/${name}`, import.meta.url))];

async function check(output: string, plugin?: string) {
  folder.write("config.yml", `routes:\n  r:\n    input: { file: { path: in.jsonl } }\n    output: { ${output} }\n`);
  const { code, stdout } = await folder.mqb(["check", ...(plugin ? pluginAt(plugin) : [])]);
  return code === 0 ? "valid" : stdout;
}

it.each([
  ["sqlite", "sqlite", "sqlite:a.db"],
  ["postgres", "postgres", "postgres://localhost/db"],
  ["postgresql", "postgres", "postgres://localhost/db"],
  ["mysql", "mysql", "mysql://localhost/db"],
  ["mariadb", "mysql", "mysql://localhost/db"],
])("accepts %s as a name for the sqlx endpoint", async (name, plugin, url) => {
  expect(await check(`${name}: { url: "${url}", table: t }`, plugin)).toBe("valid");
  expect(await check(`${name}: { url: "${url}", tabel: t }`, plugin)).toContain('"table"');
});

it.each([
  ["file", "path: out.jsonl", undefined],
  ["object_store", 'url: "s3://bucket/prefix"', "object-store"],
  ["mongodb", 'url: "mongodb://localhost", database: d, collection: c', "mongodb"],
  ["mqtt", 'url: "mqtt://localhost", topic: t', "mqtt"],
  ["zeromq", 'url: "tcp://localhost:5555"', "zeromq"],
])("accepts format: payload for %s", async (name, options, plugin) => {
  expect(await check(`${name}: { ${options}, format: payload }`, plugin)).toBe("valid");
});
