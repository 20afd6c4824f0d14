import { fileURLToPath } from "node:url";
import { runProcess, TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { freshName, NATS_URL, withServer } from "./servers.ts";
import { removeStream } from "./system.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const COUNT = 30;

async function mqb(dir: TempDir, ...args: readonly string[]): Promise<string> {
  const command = [`${ROOT}/apps/cli/dist/mqb.cjs`, ...args, "--plugin", `${ROOT}/plugins/nats`];
  await using running = runProcess({ args: command, cwd: dir.path, env: { HOME: dir.path } });
  const { code } = await running.ended;
  expect(code, running.stderr).toBe(0);
  return running.stdout;
}

await withServer("nats", NATS_URL, () => {
  describe("the command", () => {
    it("acknowledges nothing in a dry run, and continues after a limit", async () => {
      await using dir = await TempDir.create();
      const stream = freshName();
      const numbers = Array.from({ length: COUNT }, (_, n) => n);
      await dir.write("in.txt", numbers.map((n) => `${n}\n`).join(""));
      const uri = `${NATS_URL}/${stream}.a?stream=${stream}`;
      try {
        await mqb(dir, "copy", "file:in.txt?format=raw", uri, "--drain");
        const input = { nats: { url: NATS_URL, stream, subject: `${stream}.a` } };
        const output = { file: { path: "never.txt", format: "raw" } };
        await dir.write("config.yml", JSON.stringify({ routes: { r: { input, output } } }));
        const [report] = JSON.parse(await mqb(dir, "run", "--dry-run", "--limit", "5", "--json")) as [
          { messages: unknown[] },
        ];
        expect(report.messages).toHaveLength(5);

        await mqb(dir, "copy", `${uri}&durable=d`, "file:first.txt?format=raw", "--limit", "7");
        await mqb(dir, "copy", `${uri}&durable=d`, "file:rest.txt?format=raw", "--drain");
        const lines = async (name: string): Promise<number[]> => (await dir.read(name)).trim().split("\n").map(Number);
        const [first, rest] = [await lines("first.txt"), await lines("rest.txt")];
        expect(first).toHaveLength(7);
        expect([...first, ...rest].sort((a, b) => a - b)).toEqual(numbers);
        await expect(dir.read("never.txt")).rejects.toMatchObject({ code: "ENOENT" });
      } finally {
        await removeStream(NATS_URL, stream);
      }
    });
  });
});
