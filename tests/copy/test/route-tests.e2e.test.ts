import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { createShell, ROOT, recipe } from "./shell.ts";

const command = recipe("routes/testing");
const PAGE = readFileSync(`${ROOT}/docs/routes/testing.md`, "utf8");
const [CONFIG = "", TESTS = "", LOOKUP_TEST = ""] = PAGE.match(/(?<=^```yaml\n).*?(?=^```)/gms) ?? [];
const LOOKUP_CONFIG = CONFIG.replace(/filter: .*/, 'lookup: { from: "https://api.example", into: customer }');

async function reportOf(config: string, tests: string): Promise<string> {
  const { dir, run } = await createShell();
  await dir.write("mqb.yaml", config);
  await dir.write("mqb.test.yaml", tests);
  const { stdout, stderr } = await run(command("mqb test"));
  return stdout + stderr;
}

it("passes the tests of the guide", async () => {
  expect(await reportOf(CONFIG, TESTS)).toContain("2 passed, 0 failed");
  expect(await reportOf(LOOKUP_CONFIG, LOOKUP_TEST)).toContain("1 passed, 0 failed");
});

it("quotes an unknown path of a response as it was written", async () => {
  const report = await reportOf(LOOKUP_CONFIG, LOOKUP_TEST.replace("steps[0]", "input.middlewares[0]"));
  expect(report).toContain("responses: no input.middlewares[0].lookup.from; the route has steps[0].lookup.from");
});
