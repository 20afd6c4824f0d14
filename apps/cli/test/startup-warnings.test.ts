import { expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();

it("run logs each warning of check once", async () => {
  folder.write("in.txt", "");
  const output = { file: { path: "out.jsonl.gz" }, middlewares: [{ buffer: { max_messages: 2, max_delay_ms: 1 } }] };
  const route = { input: { file: { path: "in.txt", format: "raw" } }, output, concurrency: 4, exit_on_empty: true };
  folder.write("config.yml", JSON.stringify({ logger: "json", routes: { orders: route } }));
  const { problems } = JSON.parse((await folder.mqb(["check", "--json"])).stdout) as { problems: { code: string }[] };
  expect(problems.map(({ code }) => code).sort()).toEqual(["MQB_CONFIG_CONCURRENCY", "MQB_LINT_COMPRESSED_NAME"]);
  const { stderr } = await folder.mqb(["run", "--drain", "--no-metrics"]);
  for (const { code } of problems) expect(stderr.split("\n").filter((line) => line.includes(code))).toHaveLength(1);
});

it("counts a message that got a reply as delivered", async () => {
  folder.write("replies.yaml", "routes: { r: { input: { static: ping }, output: { static: pong } } }");
  const { stderr } = await folder.mqb(["run", "-c", "replies.yaml", "--drain", "--no-metrics"]);
  expect(stderr).toMatch(/r: completed received=([1-9]\d*) delivered=\1$/m);
});
