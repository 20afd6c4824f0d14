import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { bootstrap } from "../bootstrap.mjs";
import { root } from "../workspace.mjs";
import { capture } from "./workspace-copy.ts";

const examples = readdirSync(join(root, "examples")).filter((name) =>
  existsSync(join(root, "examples", name, "run.sh")),
);

type Need = readonly [server: string, testVariable: string, exampleVariable: string];

/** The servers that examples need, and the variables that hold their URLs. */
const NEEDS: Readonly<Record<string, readonly Need[]>> = {
  "batch-transaction": [["postgres", "MQB_TEST_POSTGRES_URL", "POSTGRES_URL"]],
  embeddings: [
    ["postgres18", "MQB_TEST_POSTGRES18_URL", "POSTGRES_URL"],
    ["llama-embeddings", "MQB_TEST_LLAMA_EMBEDDINGS_URL", "OPENAI_URL"],
    ["llama-embeddings", "MQB_TEST_LLAMA_KEY", "OPENAI_API_KEY"],
  ],
  "search-index": [
    ["postgres", "MQB_TEST_POSTGRES_URL", "POSTGRES_URL"],
    ["meilisearch", "MQB_TEST_MEILISEARCH_URL", "MEILISEARCH_URL"],
    ["meilisearch", "MQB_TEST_MEILISEARCH_KEY", "MEILISEARCH_KEY"],
  ],
  "mysql-changes": [["mariadb", "MQB_TEST_MARIADB_URL", "MYSQL_URL"]],
  "nats-orders": [["nats", "MQB_TEST_NATS_URL", "NATS_URL"]],
  "orders-through-brokers": [
    ["rabbitmq", "MQB_TEST_RABBITMQ_URL", "AMQP_URL"],
    ["mosquitto", "MQB_TEST_MQTT_URL", "MQTT_URL"],
    ["redis", "MQB_TEST_REDIS_URL", "REDIS_URL"],
  ],
};

/** Returns the environment of an example, or `undefined` if one of its servers is not running. */
function exampleEnvironment(name: string): NodeJS.ProcessEnv | undefined {
  const env: NodeJS.ProcessEnv = { ORDERS_NAME: `orders-${randomUUID()}` };
  const required = (process.env["MQB_TEST_REQUIRE"] ?? "").split(/[\s,]+/);
  for (const [server, testVariable, exampleVariable] of NEEDS[name] ?? []) {
    const url = process.env[testVariable];
    if (!url && required.includes(server)) throw new Error(`${name} needs ${server}: scripts/services up ${server}`);
    if (!url) return undefined;
    const login = `//${process.env["MQB_TEST_MQTT_USERNAME"]}:${process.env["MQB_TEST_MQTT_PASSWORD"]}@`;
    env[exampleVariable] = server === "mosquitto" ? url.replace("//", login) : url;
  }
  return env;
}

/** Returns the URL of a database that is dropped after the test, so that its change stream decodes no other test's DDL. */
function createDatabase(server: string): string {
  const name = `example_${randomUUID().slice(-12)}`;
  const psql = (statement: string): void => void execFileSync("psql", [server, "-Xqc", statement]);
  psql(`CREATE DATABASE ${name}`);
  onTestFinished(() => psql(`DROP DATABASE ${name} WITH (FORCE)`));
  return new URL(`/${name}`, server).href;
}

describe("the examples", () => {
  let env: NodeJS.ProcessEnv;
  beforeAll(() => {
    env = bootstrap();
    env["PATH"] = [root, env["PATH"]].join(delimiter);
  });

  // Only the nightly run has a model server, and it does not repeat the other examples.
  const isNightly = Boolean(process.env["MQB_TEST_NIGHTLY"]);
  const selected = examples.filter((name) => (name === "embeddings") === isNightly);

  it.for(selected)("%s produces its expected output", async (name, context) => {
    const exampleEnv = exampleEnvironment(name);
    if (!exampleEnv) return context.skip(`needs ${NEEDS[name]!.map(([server]) => server).join(", ")}`);
    if (name === "search-index") exampleEnv["POSTGRES_URL"] = createDatabase(exampleEnv["POSTGRES_URL"]!);
    const folder = join(root, "examples", name);
    const { code, output } = await capture("sh", ["run.sh"], folder, { ...env, ...exampleEnv });
    if (code !== 0) throw new Error(`run.sh ended with ${code}:\n${output}`);
    const expectedFiles = readdirSync(join(folder, "expected"));
    expect(expectedFiles).not.toEqual([]);
    for (const file of expectedFiles) {
      const actual = file === "output" ? output : readFileSync(join(folder, "out", file), "utf8");
      expect(actual).toBe(readFileSync(join(folder, "expected", file), "utf8"));
    }
  });

  it("are all in the table of their README", () => {
    const listed = [...readFileSync(join(root, "examples/README.md"), "utf8").matchAll(/^\| \[([\w-]+)\]/gm)];
    expect(listed.map(([, name]) => name).sort()).toEqual(examples);
  });
});
