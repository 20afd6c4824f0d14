import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const read = (name: string) => readFileSync(join(folder.path, name), "utf8");

it("splits, edits, calls a TypeScript handler and writes one file per value", async () => {
  const order = (region: string, items: string) =>
    `{"id":12345678901234567891,"region":"${region}","card":"4111","items":${items}}\n`;
  folder.write(
    "in.jsonl",
    order("eu", "[1,2]") + order("us", "[3]") + order("../x", "[4]") + order("x".repeat(300), "[5]"),
  );
  folder.write("factor.ts", "export enum Factor { Double = 2 }");
  folder.write(
    "double.ts",
    `import { Factor } from "./factor.ts";
    export default (message: { json(): unknown }) => {
      const order = message.json() as { items: number };
      return { ...order, items: order.items * Factor.Double };
    };`,
  );
  folder.write(
    "config.yml",
    `routes:
  orders:
    exit_on_empty: true
    input:
      file: { path: in.jsonl, format: raw }
      middlewares:
        - split: { path: items, keep_parent: true }
        - edit: { mask: card, mask_keep_last: 1, metadata: { region: "\${payload:region}" }, remove: region }
    handler: ./double.ts
    output:
      file: { path: "out/\${metadata:region}.csv", format: csv }
      middlewares:
        - dlq: { endpoint: { file: { path: dead.jsonl, format: raw } } }
`,
  );
  const { code, stderr } = await folder.mqb(["run", "--no-metrics"]);
  expect(code, stderr).toBe(0);
  const csv = (...items: number[]) => `id,card,items\n${items.map((n) => `12345678901234567891,***1,${n}\n`).join("")}`;
  expect(readdirSync(join(folder.path, "out")).sort()).toEqual(["%2E.%2Fx.csv", "eu.csv", "us.csv"]);
  expect([read("out/eu.csv"), read("out/us.csv"), read("out/%2E.%2Fx.csv")]).toEqual([csv(2, 4), csv(6), csv(8)]);
  expect(read("dead.jsonl")).toBe('{"id":12345678901234567891,"card":"***1","items":10}\n');
});

it("copies through a handler, between --filter and --fields", async () => {
  folder.write("in.jsonl", '{"n":1}\n{"n":2}\n');
  folder.write("h.mjs", "export default (message) => ({ double: message.json().n * 2, other: 0 });");

  const flags = ["--handler", "h.mjs", "--filter", "n > 1", "--fields", "double"];
  const { code, stderr } = await folder.mqb(["copy", "in.jsonl", "out.jsonl", ...flags]);
  expect([code, stderr, read("out.jsonl")]).toEqual([0, "", '{"double":4}\n']);
});

it.each([
  [[], "11"],
  [["--concurrency", "2"], "12"],
])("copies to a handler alone, with the concurrency of %j", async (flags, running) => {
  folder.write("in.jsonl", "1\n2\n3\n");
  folder.write(
    "h.mjs",
    `import { appendFileSync } from "node:fs";
    let running = 0;
    export default async () => {
      appendFileSync(new URL("running", import.meta.url), String(++running));
      await new Promise((resolve) => setTimeout(resolve, 5));
      running -= 1;
    };`,
  );

  const { code, stdout } = await folder.mqb(["copy", "in.jsonl", "--handler", "h.mjs", ...flags]);
  expect([code, read("running").slice(0, 2)]).toEqual([0, running]);
  expect(stdout).toContain("copied 3 rows");
});

it("copies to a templated path, which --overwrite cannot replace", async () => {
  folder.write("in.csv", "k,n\na,1\nb,2\n");
  const copy = ["copy", "in.csv", "out/${payload:k}.jsonl"];
  const [copied, overwritten] = await Promise.all([folder.mqb(copy), folder.mqb([...copy, "--overwrite"])]);
  expect([copied.code, copied.stderr, read("out/b.jsonl")]).toEqual([0, "", '{"k":"b","n":"2"}\n']);
  expect(overwritten.stderr).toContain("--overwrite requires a target that is a single file");
});
