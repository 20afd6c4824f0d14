import { expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const check = (retry: unknown) => {
  folder.write("mqb.yaml", JSON.stringify({ from: "in.jsonl", to: "out.jsonl", retry }));
  return folder.mqb(["check"]);
};

it.each([
  [["1m"], "@mqb/retry @mqb/sqlite"],
  [{ after: ["1m"], store: "postgres://db/shop" }, "@mqb/retry @mqb/postgres"],
])("retry: %j names the missing packages %s", async (retry, packages) => {
  expect(await check(retry)).toMatchObject({ code: 3, stdout: expect.stringContaining(`\`npm i ${packages}\``) });
});

it.each([[["1s", "10s"]], [{ after: ["1h"], store: "none" }]])("retry: %j needs no package", async (retry) => {
  expect(await check(retry)).toMatchObject({ code: 0, stdout: expect.stringContaining("waits in memory") });
});
