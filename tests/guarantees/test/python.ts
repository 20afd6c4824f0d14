import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { TempDir } from "@mqb/testkit";
import { afterAll, beforeAll } from "vitest";

const run = promisify(execFile);

/**
 * Returns a function that evaluates a Python expression, in which `sql` runs a DuckDB query. Unless `MQB_TEST_PYTHON` or
 * `python3` has the modules, they are installed into a temporary environment.
 */
export function usePython(...otherModules: string[]): <T>(cwd: string, expression: string) => Promise<T> {
  const modules = ["duckdb", ...otherModules];
  const prelude = `import json, ${modules.join()}\nsql = lambda query: duckdb.sql(query).fetchall()`;
  let python = process.env["MQB_TEST_PYTHON"] ?? "python3";
  let environment: TempDir | undefined;

  beforeAll(async () => {
    if (await run(python, ["-c", prelude]).catch(() => undefined)) return;
    environment = await TempDir.create();
    await run(python, ["-m", "venv", environment.path]);
    python = environment.file("bin/python");
    await run(python, ["-m", "pip", "install", "--quiet", ...modules.map((name) => name.replace(/\..*/, ""))]);
  }, 600_000);
  afterAll(() => environment?.remove());

  return async (cwd, expression) => {
    const { stdout } = await run(python, ["-c", `${prelude}\nprint(json.dumps(${expression}))`], { cwd });
    return JSON.parse(stdout) as never;
  };
}
