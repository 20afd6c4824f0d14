import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();

it("a copy warns if its filter reads a field that no message has", async () => {
  folder.write("in.jsonl", '{"amount":5}\n{"amount":7}\n');
  const copy = (filter: string) =>
    folder.mqb(["copy", "file:in.jsonl?format=raw", "null:", "--drain", "--filter", filter]);
  const misspelt = await copy("amout > 3");
  expect(misspelt.code).toBe(0);
  expect(misspelt.stdout).toContain("copied 0 of 2 rows");
  expect(misspelt.stderr).toContain(
    "the filter matched none of 2 message(s) and reads amout, which none of 2 sampled message(s) has; check the spelling",
  );
  expect((await copy("amount > 30")).stderr).not.toContain("spelling");
});

it("a filter on CSV compares booleans, and warns about an unknown field although rows match", async () => {
  folder.write("in.csv", "customer,paid\nx,true\ny,false\n");
  const { stderr } = await folder.mqb(["copy", "in.csv", "out.jsonl", "--filter", 'custmer != "x" and paid == true']);
  expect(readFileSync(`${folder.path}/out.jsonl`, "utf8")).toBe('{"customer":"x","paid":"true"}\n');
  expect(stderr).toContain("the filter reads custmer, which none of 2 sampled message(s) has");
});
