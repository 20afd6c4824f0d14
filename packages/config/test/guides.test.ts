import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it, vi } from "vitest";
import { linesOf } from "./lint/support.ts";

const root = new URL("../../../", import.meta.url);
const inFolders = (group: string): string[] =>
  readdirSync(new URL(group, root))
    .map((folder) => `${group}${folder}/README.md`)
    .filter((file) => textOf(file) !== "");
const files = [
  "README.md",
  "apps/cli/README.md",
  ...readdirSync(new URL("docs/", root), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".md"))
    .map((file) => `docs/${file}`),
  ...inFolders("packages/"),
  ...inFolders("plugins/"),
];

/** Empty when there is none. */
function textOf(file: string): string {
  try {
    return readFileSync(new URL(file, root), "utf8");
  } catch {
    return "";
  }
}

interface Example {
  readonly name: string;
  readonly yaml: string;
}

/** Every YAML block of a page that is a configuration or a part of a route. */
function examplesIn(file: string): Example[] {
  const text = textOf(file);
  return [...text.matchAll(/^```yaml[^\n]*\n(.*?)^```/gms)].flatMap(({ 1: block = "", index }) => {
    const name = `${file}:${text.slice(0, index).split("\n").length + 1}`;
    const yaml = configurationOf(block);
    return yaml ? [{ name, yaml }] : [];
  });
}

/** Completes a part of a route with the endpoints that it lacks. Returns nothing for other YAML, such as Helm values. */
function configurationOf(block: string): string | undefined {
  const has = (key: string) => new RegExp(`^${key}:`, "m").test(block);
  if (has("routes") || has("input")) return block;
  if (has("output")) return `input: { memory: { topic: other } }\n${block}`;
  if (!["from", "steps", "to", "dead_letter"].some(has)) return undefined;

  let route = block;
  if (!has("from")) route += "from: kafka://localhost:9092/other\n";
  if (!has("to")) route += "to: other.jsonl\n";
  return `routes:\n  example:\n${route.replace(/^/gm, "    ")}`;
}

// The connector guide's `acme` is not among the installed plugins.
const examples = files.flatMap(examplesIn).filter(({ yaml }) => !yaml.includes("acme://"));
const VARIABLE = /\$\{(?:env:)?([A-Z][A-Z0-9_]*)\}/g;

/** The variables that hold an address, with or without the suffix `_URL`. */
const ADDRESSES: Readonly<Record<string, string>> = {
  AMQP: "amqp://localhost",
  API: "https://api.example/v1",
  CH: "clickhouse://localhost:8123/default",
  CLICKHOUSE: "clickhouse://localhost/shop",
  DATABASE: "postgres://app@localhost/shop",
  KAFKA: "kafka://localhost:9092",
  MONGO: "mongodb://localhost/shop",
  MQTT: "mqtt://localhost",
  MYSQL: "mysql://app@localhost/shop",
  NATS: "nats://localhost",
  PG: "postgres://app@localhost/shop",
  REDIS: "redis://localhost",
};

/** The value of any other variable. It is valid as a password, a token and an encryption key. */
const SECRET = Buffer.alloc(32, 1).toString("base64");

function environmentFor(yaml: string): Record<string, string> {
  const names = Array.from(yaml.matchAll(VARIABLE), ([, name = ""]) => name);
  return Object.fromEntries(names.map((name) => [name, ADDRESSES[name.replace(/_URL$/, "")] ?? SECRET]));
}

describe("an example of the documentation", () => {
  it("is found on many pages", () => {
    expect(new Set(examples.map(({ name }) => name.split(":")[0])).size).toBeGreaterThan(10);
  });

  it.each(examples)("is a configuration without an error: $name", ({ yaml }) => {
    const environment = environmentFor(yaml);
    for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value);
    const errors = linesOf(yaml, environment).filter((line) => line.startsWith("error"));
    vi.unstubAllEnvs();
    expect(errors).toEqual([]);
  });
});
