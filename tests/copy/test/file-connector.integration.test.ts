import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { postgresDatabase } from "./databases.ts";
import { createShell, ROOT, recipe } from "./shell.ts";

const command = recipe("connectors/file");
const PAGE = readFileSync(`${ROOT}/docs/connectors/file.md`, "utf8");
const pg = await postgresDatabase();

/** The page's first code block in this language. */
const firstBlock = (language: string): string => PAGE.split(`\`\`\`${language}\n`)[1]?.split("```")[0] ?? "";

it("saves the server errors of an access log", async () => {
  const { dir, succeed } = await createShell();
  const line = (status: number) => `::1 - - [31/Jan/2026:13:55:36 +0100] "GET / HTTP/1.1" ${status} 157 "-" "curl"\n`;
  await dir.write("access.log", line(200) + line(502));
  await dir.write("mqb.yaml", firstBlock("yaml").replace("/var/log/nginx/", ""));

  await succeed("mqb run --drain");

  expect(JSON.parse(readFileSync(dir.file("errors.jsonl"), "utf8"))).toMatchObject({ status: 502 });
});

it("loads a spreadsheet's export twice without repeating a row", async () => {
  const { dir, succeed } = await createShell({ PG: pg.url });
  await dir.write("invoices.csv", firstBlock("csv"));

  await succeed(command("invoices.csv"));
  await succeed(command("invoices.csv"));

  const rows = await pg.run("SELECT id + 1, (day + 1)::text, (total * 2)::float FROM invoices");
  expect(rows).toEqual(["2,2026-02-01,2469"]);
});

it("writes a CSV file for Excel", async () => {
  const { dir, succeed } = await createShell();
  await dir.write("contacts.jsonl", '{"note":"=SUM(A1)"}\n');

  await succeed(command("contacts.csv"));

  expect(readFileSync(dir.file("contacts.csv"), "utf8")).toBe("\uFEFFnote\n'=SUM(A1)\n");
});
