import { expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const key = (fill: number): string => Buffer.alloc(32, fill).toString("base64");

it("a drain with the wrong key leaves the messages at the source, reports why and exits with 1", async () => {
  const route = (input: object, output: object) =>
    JSON.stringify({ routes: { r: { input, output, exit_on_empty: true } } });
  const file = { path: "sealed.jsonl", format: "normal" };
  folder.write("in.txt", "a\nb\nc\n");
  folder.write(
    "seal.json",
    route(
      { file: { path: "in.txt", format: "raw" } },
      { file, middlewares: [{ encryption: { key: key(1), key_id: "k" } }] },
    ),
  );
  folder.write(
    "open.json",
    route({ file, middlewares: [{ encryption: { key: key(2), key_id: "k" } }] }, { null: null }),
  );
  expect(await folder.mqb(["run", "-c", "seal.json", "--no-metrics"])).toMatchObject({ code: 0 });
  const { code, stderr } = await folder.mqb(["run", "-c", "open.json", "--no-metrics"]);
  expect(code).toBe(1);
  expect(stderr).toMatch(/cannot be decrypted with the configured keys and stays at the source/);
  expect(stderr).toMatch(/received=3 delivered=0 nacked=3/);
  expect(stderr).not.toMatch(/dropp/i);
  expect(stderr).not.toContain(key(2));
});
