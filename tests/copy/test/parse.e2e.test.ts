import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { expect, it } from "vitest";
import { sqliteDatabase } from "./databases.ts";
import { createShell, recipe, type Shell } from "./shell.ts";

const parsing = recipe("routes/steps/parse");

const request = (status: number): string =>
  `::1 - - [31/Jan/2026:13:55:36 +0100] "GET / HTTP/1.1" ${status} - "-" "curl"\n`;

function rowsOf({ dir }: Shell, name: string): unknown[] {
  const lines = readFileSync(dir.file(name), "utf8").trimEnd().split("\n");
  return lines.map((line) => JSON.parse(line));
}

it("filters an access log by a parsed field", async () => {
  const shell = await createShell();
  await shell.dir.write("access.log", request(200) + request(502));
  await shell.succeed("mqb copy 'access.log|parse?format=combined' errors.jsonl --filter 'status >= 500'");
  expect(rowsOf(shell, "errors.jsonl")).toMatchObject([{ status: 502, time: "2026-01-31T12:55:36Z" }]);
});

it("reads a syslog file in its time zone", async () => {
  const shell = await createShell();
  await shell.dir.write("syslog", "Jan 31 13:55:36 web1 cron[7]: done\r\n\r\n");
  await shell.succeed(parsing("format=syslog"));
  const time = expect.stringMatching(/-01-31T12:55:36Z$/);
  expect(rowsOf(shell, "syslog.jsonl")).toMatchObject([{ time, pid: 7, message: "done" }]);
});

it("parses one field of a container's log", async () => {
  const shell = await createShell();
  await shell.dir.write("container.jsonl", `${JSON.stringify({ log: request(200), time: "now" })}\n`);
  await shell.succeed(parsing("field=log"));
  expect(rowsOf(shell, "requests.jsonl")).toMatchObject([{ time: "now", http_time: "2026-01-31T12:55:36Z" }]);
});

it("reads rotated logs", async () => {
  const { dir, succeed } = await createShell();
  await dir.write("access.log.1", request(201));
  await dir.write("access.log.2.gz", gzipSync(request(202)));
  const { lines } = await succeed("mqb copy 'access.log*|parse?format=combined' - --fields status");
  expect(lines).toEqual(['{"status":201}', '{"status":202}']);
});

const COLUMN_TYPES = "SELECT name, type FROM pragma_table_info('t') WHERE name IN ('status', 'bytes')";

it.each([
  ["the source", "'access.log|parse?format=combined' 'logs.db?table=t'"],
  ["the target", "access.log 'logs.db?table=t|parse?format=combined'"],
  ["a field", "'rows.csv|parse?format=combined&field=line' 'logs.db?table=t'"],
])("types a column that has only nulls, with the step on %s", async (_, endpoints) => {
  const { dir, succeed } = await createShell();
  await dir.write("access.log", request(200));
  await dir.write("rows.csv", `id,line\n1,"${request(200).trimEnd().replaceAll('"', '""')}"\n`);
  await succeed(`mqb copy ${endpoints}`);
  expect(await sqliteDatabase(dir.file("logs.db")).run(COLUMN_TYPES)).toEqual(["status,INTEGER", "bytes,INTEGER"]);
});

it("lets a table infer the types of a pattern's groups", async () => {
  const { dir, succeed } = await createShell();
  await dir.write("app.log", "200 007\n");
  await succeed(
    `mqb copy 'app.log|parse?pattern=${encodeURIComponent("(?<status>.*) (?<bytes>.*)")}' 'logs.db?table=t'`,
  );
  expect(await sqliteDatabase(dir.file("logs.db")).run(COLUMN_TYPES)).toEqual(["status,INTEGER", "bytes,TEXT"]);
});

it("mqb check lists the formats for an unknown one, and reports a bad pattern", async () => {
  const { dir, run } = await createShell();
  const steps = [{ parse: "nginx" }, { parse: { pattern: "(?<a>" } }];
  await dir.write("mqb.yaml", JSON.stringify({ routes: { logs: { from: "a.log", steps, to: "a.jsonl" } } }));

  const { code, stdout, stderr } = await run("mqb check");
  expect(code).not.toBe(0);
  expect(stdout + stderr).toContain('"combined"|"syslog"|"logfmt"|"json"');
  expect(stdout + stderr).toContain("the pattern is invalid");
});
