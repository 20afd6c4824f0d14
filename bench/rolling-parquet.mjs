// node bench/rolling-parquet.mjs [MIB] [QUERY]
// Copies JSON lines into a folder of rolling Parquet files, verifies them and reports the peak memory of the command.
// QUERY adds options to the output, such as partition_by=status.
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { CLI } from "./paths.mjs";
import { rows } from "./rows.mjs";

const LIMIT_MIB = 300;
const MIB = 1024 ** 2;
const [mib = "2048", query] = process.argv.slice(2);
const folder = fs.mkdtempSync(join(tmpdir(), "mqb-rolling-parquet-"));
const [input, lake] = ["rows.jsonl", "lake"].map((name) => join(folder, name));

/** Returns the number of rows, whose ids count from 1. */
function generate() {
  const file = fs.openSync(input, "w");
  let [count, bytes, text] = [0, 0, ""];
  for (const [id, amount, created_at, customer, note, status, email] of rows(1)) {
    const row = { id: Number(id), amount: Number(amount), created_at, customer, note, status, email };
    text += `${JSON.stringify(row)}\n`;
    count++;
    if (text.length < MIB) continue;
    fs.writeFileSync(file, text);
    bytes += Buffer.byteLength(text);
    text = "";
    if (bytes >= Number(mib) * MIB) break;
  }
  fs.closeSync(file);
  return count;
}

/** Whether the files have each id exactly once. */
async function verify(files, count) {
  const resolver = createRequire(new URL("../packages/parquet/package.json", import.meta.url));
  const { asyncBufferFromFile, parquetRead } = await import(resolver.resolve("hyparquet"));
  const { compressors } = await import(resolver.resolve("hyparquet-compressors"));
  const seen = new Uint8Array(count);
  const onChunk = ({ columnData }) => {
    for (const id of columnData) seen[Number(id) - 1]++;
  };
  for (const file of files)
    await parquetRead({ file: await asyncBufferFromFile(file), columns: ["id"], compressors, onChunk });
  return seen.every((times) => times === 1);
}

try {
  const count = generate();
  const output = `${lake}/?format=parquet${query ? `&${query}` : ""}`;
  const measure = fileURLToPath(new URL("measure.py", import.meta.url));
  const usage = JSON.parse(execFileSync("python3", [measure, process.execPath, CLI, "copy", input, output, "--drain"]));
  if (usage.code !== 0) throw new Error(usage.text);
  const names = fs.readdirSync(lake, { recursive: true }).filter((name) => name.endsWith(".parquet"));
  const files = names.map((name) => join(lake, name));
  const written = files.reduce((sum, file) => sum + fs.statSync(file).size, 0);
  const isComplete = await verify(files, count);
  console.log(
    `${mib} MiB, ${count} rows into ${files.length} files of ${(written / MIB).toFixed(0)} MiB together, ` +
      `${isComplete ? "each row once" : "ROWS ARE MISSING OR REPEATED"}; ${usage.wall.toFixed(1)} s, ` +
      `${(usage.user + usage.sys).toFixed(1)} s of CPU, peak RSS ${(usage.rss / MIB).toFixed(0)} MiB`,
  );
  process.exitCode = isComplete && usage.rss < LIMIT_MIB * MIB ? 0 : 1;
} finally {
  fs.rmSync(folder, { recursive: true });
}
