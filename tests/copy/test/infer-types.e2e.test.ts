import { readFileSync, writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { createShell } from "./shell.ts";

const CSV = "n,ok,zip,sku\n.5,TRUE,12345,1\n9007199254740993,,01234,2\n";
const TYPED = [
  '{"n":0.5,"ok":true,"zip":"12345","sku":"1"}',
  '{"n":9007199254740993,"ok":null,"zip":"01234","sku":"2"}',
];

async function shellWith(csv: string) {
  const shell = await createShell({});
  writeFileSync(shell.dir.file("in.csv"), csv);
  writeFileSync(shell.dir.file("in.jsonl"), '{"n":"1"}\n');
  return shell;
}

it("writes CSV cells as strings by default", async () => {
  const shell = await shellWith("n\n1\n");
  expect((await shell.succeed("mqb copy in.csv -")).lines).toEqual(['{"n":"1"}']);
});

it.each([
  ["out.jsonl?", "cat out.jsonl"],
  ["out.json?", "mqb copy out.json -"],
  ["out/?", "cat out/*.jsonl"],
  ["local-store:out/?format=raw&extension=jsonl&", "mqb copy out/ -"],
  ["-?", undefined],
])("writes typed cells to %sinfer_types=true", async (target, read) => {
  const shell = await shellWith(CSV);
  const copied = await shell.succeed(`mqb copy 'in.csv?csv.text=sku' '${target}infer_types=true' --batch-size 1`);
  expect((read ? await shell.succeed(read) : copied).lines).toEqual(TYPED);
});

it("keeps only the late misfits as text, with one warning", async () => {
  const shell = await shellWith(`qty\n${"5\n".repeat(10_000)}n/a\n5\n5.5\n007\n`);
  const { stderr } = await shell.succeed("mqb copy in.csv 'out.jsonl?infer_types=true'");

  const lines = readFileSync(shell.dir.file("out.jsonl"), "utf8").trimEnd().split("\n");
  expect(lines.slice(9999)).toEqual(["5", '"n/a"', "5", "5.5", '"007"'].map((json) => `{"qty":${json}}`));
  expect(stderr.match(/"qty".*/g)).toEqual([expect.stringMatching(/record 10001.*csv\.text=qty/)]);
});

it.each([
  ["in.jsonl 'out.jsonl?infer_types=true'", "the source is not CSV"],
  ["in.csv 'out.csv?infer_types=true'", "does not apply to format: csv"],
  ["'in.csv?infer_types=true' out.jsonl", "an option of the target"],
])("rejects mqb copy %s", async (endpoints, message) => {
  const { code, stderr } = await (await shellWith(CSV)).run(`mqb copy ${endpoints}`);
  expect(code).not.toBe(0);
  expect(stderr).toContain(message);
});
