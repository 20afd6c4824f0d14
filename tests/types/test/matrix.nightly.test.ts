import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { TempDir } from "@mqb/testkit";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Cell, faultsOf, Matrix } from "../src/matrix.ts";
import { pageOf, readPage, writePage } from "../src/pages.ts";
import { stepFaultsOf } from "../src/steps.ts";
import { clickhouse } from "../src/systems/clickhouse.ts";
import { mongodb } from "../src/systems/mongodb.ts";
import { mariadb, mysql } from "../src/systems/mysql.ts";
import { parquet } from "../src/systems/parquet.ts";
import { postgres } from "../src/systems/postgres.ts";
import { sqlite } from "../src/systems/sqlite.ts";

const run = promisify(execFile);
const dir = await TempDir.create();
/** A Python with pyarrow. Without one, it is installed into a temporary environment. */
const given = process.env["MQB_TEST_PYTHON"];
const python = given ?? dir.file("venv/bin/python");
const DOCUMENTED = [postgres, mariadb, sqlite, clickhouse, parquet(python), mongodb];
const SYSTEMS = [...DOCUMENTED, mysql].map((system) => [system.name, system] as const);

const matrix = await Matrix.open();
const totals = { cells: 0, rejected: 0, steps: 0 };

function expectNoFaults(cells: readonly Cell[]): void {
  for (const { readers, isRejected } of cells) {
    totals.cells += readers.length;
    if (isRejected) totals.rejected += readers.length;
  }
  expect(faultsOf(cells).join("\n")).toBe("");
}

beforeAll(async () => {
  if (given) return;
  await run("python3", ["-m", "venv", dir.file("venv")]);
  await run(python, ["-m", "pip", "install", "--quiet", "pyarrow"]);
}, 600_000);

afterAll(async () => {
  process.stdout.write(
    `type matrix: ${totals.cells} cells, of which ${totals.rejected} are rejections; ${totals.steps} checks of steps\n`,
  );
  await matrix[Symbol.asyncDispose]();
  await dir[Symbol.asyncDispose]();
});

describe.each(SYSTEMS)("from %s", (_, system) => {
  const examples: Cell[] = [];
  const all: Cell[] = [];

  it("through a filter, edit and aggregate", async () => {
    const { faults, checked } = await stepFaultsOf(await matrix.source(system));
    totals.steps += checked;
    expect(faults.join("\n")).toBe("");
  });

  it.each(SYSTEMS)("into columns that mqb creates in %s", async (_, sink) => {
    const source = await matrix.source(system);
    // An edge value can change the type of its column, so the ordinary values get a table of their own.
    const ordinary = await matrix.intoCreated(source, sink, source.examples);
    const edges = await matrix.intoCreated(source, sink, source.rows);
    examples.push(...ordinary);
    all.push(...edges);
    expectNoFaults([...ordinary, ...edges]);
  });

  // MySQL shares its connector with MariaDB, so only its own values go into its hand-made columns.
  const prepared = SYSTEMS.filter(
    ([, sink]) => sink.targets.length > 0 && (sink === system || ![system, sink].includes(mysql)),
  );
  it.each(prepared)("into hand-made columns of %s", async (_, sink) => {
    expectNoFaults(await matrix.intoPrepared(await matrix.source(system), sink));
  });

  it.runIf(DOCUMENTED.includes(system))("matches its page in docs/types", async () => {
    const page = pageOf(await matrix.source(system), DOCUMENTED, examples, all);
    if (process.env["MQB_WRITE_DOCS"]) await writePage(system, page);
    expect(await readPage(system)).toBe(page);
  });
});
