import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, it } from "vitest";
import { decode, encode, PEER_ROWS, ROWS } from "./helpers.ts";

const run = promisify(execFile);
const script = fileURLToPath(new URL("fixtures/peers.py", import.meta.url));
const largeScript = fileURLToPath(new URL("fixtures/large.py", import.meta.url));
const cli = fileURLToPath(new URL("../../../mqb", import.meta.url));
const directory = await mkdtemp(join(tmpdir(), "mqb-parquet-"));
/** A Python with duckdb and pyarrow. Without one, they are installed into a temporary environment. */
const given = process.env["MQB_TEST_PYTHON"];
const python = given ?? join(directory, "venv/bin/python");

beforeAll(async () => {
  if (given) return;
  await run("python3", ["-m", "venv", join(directory, "venv")]);
  await run(python, ["-m", "pip", "install", "--quiet", "duckdb", "pyarrow"]);
}, 600_000);
afterAll(() => rm(directory, { recursive: true }));

it("reads the files of DuckDB and pyarrow with equal values", async () => {
  await run(python, [script, "write", directory]);
  const names = (await readdir(directory)).filter((name) => /^(?:duckdb|pyarrow).*parquet$/.test(name));
  expect(names).toHaveLength(7);
  for (const name of names) expect(await decode(await readFile(join(directory, name))), name).toEqual(PEER_ROWS);
});

it.each(["wide", "columns", "nested"].flatMap((shape) => ["random", "compressible"].map((text) => [shape, text])))(
  "copies a million rows in one row group of pyarrow in under 300 MiB: %s, %s",
  async (shape, text) => {
    const [input, output] = [join(directory, "large.parquet"), join(directory, "large.jsonl")];
    const { stdout: expected } = await run(python, [largeScript, input, shape, text]);
    await rm(output, { force: true });

    const printPeak =
      'data:text/javascript,process.on("exit", () => console.log("peak=" + process.resourceUsage().maxRSS))';
    const { stdout } = await run(process.execPath, ["--import", printPeak, cli, "copy", input, output], {
      env: { ...process.env, MQB_NO_BUILD: "1" },
    });

    const hash = createHash("sha256");
    for await (const chunk of createReadStream(output)) hash.update(chunk as Buffer);
    expect(hash.digest("hex")).toBe(expected.trim());
    const peakKibibytes = Number(/peak=(\d+)/.exec(stdout)?.[1]);
    expect(peakKibibytes / 1024).toBeLessThan(300);
  },
);

it("writes files that DuckDB and pyarrow read with equal values", async () => {
  const files: string[] = [];
  for (const codec of [undefined, "gzip", "lz4", "zstd"] as const) {
    for (const count of [3, 3000]) {
      const rows = Array.from({ length: count }, (_, n) => ROWS[n % 3]!);
      const file = join(directory, `mqb-${codec}-${count}.parquet`);
      await writeFile(file, (await encode(rows, codec)).file);
      await writeFile(`${file}.jsonl`, `${rows.join("\n")}\n`);
      files.push(file);
    }
  }
  const { stdout } = await run(python, [script, "check", ...files]);
  expect(stdout).toMatch(
    /^BIGINT DECIMAL\(38,0\) DOUBLE DECIMAL\(38,9\) VARCHAR .* BIGINT\[\]\[\] STRUCT.* JSON JSON JSON$/m,
  );
});
