import { execFile } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { cp, readFile, writeFile } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { promisify } from "node:util";
import aggregate from "@mqb/aggregate";
import { createBridge, createRegistry } from "@mqb/core";
import dedup from "@mqb/dedup";
import expression from "@mqb/expression";
import file from "@mqb/file";
import lookup from "@mqb/lookup";
import standard from "@mqb/standard";
import { TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { comparable } from "../../../packages/sql/test/vectors.ts";
import plugin from "../src/index.ts";
import { freshDatabase } from "./server.ts";

/**
 * Recorded runs of mq-bridge. For a deliberate difference, `ours.<file>` has mqb's output, and the reason is given here
 * and in docs/compatibility.md.
 */
const DIFFERENT: Readonly<Record<string, string>> = {
  "603-pg-out-insert-query-typed-text-column": "numbers keep their digits; an object or array is never NULL",
  "605-pg-out-insert-query-bigint":
    "a value takes the column's type; a fraction is rejected; NULL is NULL; an object or array is never NULL",
  "606-pg-out-insert-query-float8": "a value takes the column's type; NULL is NULL; an object or array is never NULL",
  "607-pg-out-insert-query-numeric": "numbers keep their digits; NULL is NULL; an object or array is never NULL",
  "609-pg-out-insert-query-jsonb": "a value takes the column's type",
  "611-pg-out-on-conflict-update-same-key-in-batch": "a key that occurs twice in a batch is updated twice",
  "614-pg-out-columns-auto-types": "numbers keep their digits; a string in a json column stays a JSON string",
  "618-pg-out-columns-auto-null-vs-missing": "the rejected row consumes no sequence value before the others",
  "622-pg-out-bulk-copy-columns-auto": "numbers keep their digits",
  "626-pg-queue-foreign-columns": "the other columns are delivered as metadata",
  "629-pg-cursor-every-type": "NaN and the infinities are strings",
  "630-pg-cursor-every-type-rfc3339": "an infinite time is not null, and a BC date keeps its era",
  "631-pg-cursor-db-timezone": "the format of intervals does not depend on the database's intervalstyle",
  "635-pg-cursor-ties-too-many": "the position of the rows delivered before the failure is stored",
  "638-pg-cursor-timestamp-column": "a row up to 30 seconds behind the position is delivered",
  "643-pg-cursor-citext-column": "types of extensions are read",
  "761-aggregate-postgres": "the result of an expression has no trailing zeros",
  "766-pg-queue-text-payload": "the payload column may be text",
  "769-pg-lookup-upsert-returning": "numbers keep their digits; NaN is a string",
  "770-pg-out-per-row-type-change": "one value of another type fails its row only",
  "775-pg-cursor-upper-case-column": "uppercase names are resolved",
  "783-pg-cursor-to-pg-columns": "bytes and JSON survive a copy between tables",
  "791-pg-out-null-without-cast": "NULL needs no cast",
  "794-pg-cursor-null-values": "rows whose cursor is NULL are delivered",
};

interface Vector {
  readonly routes: readonly { readonly routes: readonly string[] }[];
  readonly before?: readonly { readonly file: string }[];
  readonly between?: readonly { readonly file: string }[];
  readonly after?: readonly { readonly client: string; readonly file: string; readonly stdout?: string }[];
  readonly outputs: Readonly<Record<string, { readonly expected: string; readonly compare: string }>>;
  readonly exit_codes: readonly (number | string)[];
}

const folder = new URL("./vectors/", import.meta.url);
const registry = createRegistry([standard, file, lookup, aggregate, dedup, expression, plugin]);

async function psql(url: string, path: string): Promise<string> {
  const { stdout } = await promisify(execFile)("psql", ["-X", "-q", "-At", "-v", "ON_ERROR_STOP=1", "-f", path, url]);
  return stdout;
}

/** Reproduces the recording script's output: the directory and content of each checkpoint file. */
function checkpointFiles(dir: TempDir): string {
  return readdirSync(dir.path, { recursive: true, encoding: "utf8" })
    .filter((path) => path.includes("cp.json"))
    .map((path) => `./${dirname(path)} ${basename(path)} ${readFileSync(dir.file(path), "utf8")}\n`)
    .join("");
}

async function run(name: string): Promise<void> {
  await using dir = await TempDir.create();
  const database = await freshDatabase();
  try {
    await cp(new URL(`${name}/`, folder), dir.path, { recursive: true });
    const vector = JSON.parse(await dir.read("vector.json")) as Vector;
    const own = existsSync(dir.file("ours.json")) ? await dir.read("ours.json") : "{}";
    const exitCodes = (JSON.parse(own) as Partial<Vector>).exit_codes ?? vector.exit_codes;
    const config = (await dir.read("config.yaml")).replaceAll("@PG@", database.url).replaceAll("@W@", dir.path);
    const routes = parse(config) as Readonly<Record<string, unknown>>;
    for (const step of vector.before ?? []) {
      const text = (await dir.read(step.file)).replace(
        /\b(database|c) vec\b/g,
        `$1 ${new URL(database.url).pathname.slice(1)}`,
      );
      await writeFile(dir.file(step.file), text);
      await psql(database.url, dir.file(step.file));
    }
    for (const [n, { routes: names }] of vector.routes.entries()) {
      if (n === 1) for (const step of vector.between ?? []) await psql(database.url, dir.file(step.file));
      const bridge = createBridge({ registry, baseDir: dir.path });
      for (const route of names) {
        const running = bridge.route(route, { startup_timeout_ms: 30_000, ...(routes[route] as object) });
        const outcome = await running.start().then(
          async () => (await running.done).outcome,
          () => "failed",
        );
        expect(outcome).toBe(exitCodes[n] === 0 ? "completed" : "failed");
      }
      await bridge.stop();
    }
    for (const step of vector.after ?? []) {
      const dump = step.client === "py" ? checkpointFiles(dir) : await psql(database.url, dir.file(step.file));
      if (step.stdout !== undefined) await writeFile(dir.file(step.stdout), dump);
    }
    for (const [output, { expected }] of Object.entries(vector.outputs)) {
      const actual = existsSync(dir.file(output)) ? await readFile(dir.file(output), "utf8") : "";
      const ours = new URL(`${name}/ours.${output}`, folder);
      const wanted = existsSync(ours) ? readFileSync(ours, "utf8") : await dir.read(expected);
      expect(comparable(actual, output), output).toEqual(comparable(wanted, output));
    }
  } finally {
    await database.drop();
  }
}

describe("recorded runs of mq-bridge", () => {
  const names = readdirSync(folder).sort();
  it.each(names)("%s", run);

  it("have a reason for each difference", () => {
    const different = names.filter((name) =>
      readdirSync(new URL(`${name}/`, folder)).some((candidate) => candidate.startsWith("ours.")),
    );
    expect(different).toEqual(Object.keys(DIFFERENT));
  });
});
