import { expect, it } from "vitest";
import { startCli } from "./support/cli.ts";
import { folderPerTest } from "./support/folder.ts";

const folder = folderPerTest();

it("lists dead letters that are larger than the heap in total", async () => {
  const output = {
    file: { path: "out.jsonl" },
    middlewares: [{ dlq: { endpoint: { file: { path: "dead.jsonl" } } } }],
  };
  folder.write("config.yml", JSON.stringify({ routes: { r: { input: { file: { path: "in.jsonl" } }, output } } }));
  const metadata = { "mq_bridge.dlq.route": "r", "mq_bridge.dlq.error": "failed", trace: "x".repeat(10_000) };
  const letter = (n: number): string => JSON.stringify({ message_id: String(n + 1), payload: "p", metadata });
  folder.write("dead.jsonl", Array.from({ length: 12_000 }, (_, n) => `${letter(n)}\n`).join(""));

  const env = { NODE_OPTIONS: "--max-old-space-size=80" };
  const { code, stdout } = await startCli(["dlq", "list", "r"], { cwd: folder.path, env }).done;
  expect([code, stdout]).toEqual([0, expect.stringContaining("of 12000 dead letters")]);
});
