import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { startCli } from "./support/cli.ts";
import { fileGrows } from "./support/files.ts";
import { folderPerTest } from "./support/folder.ts";

const scratch = folderPerTest();

const STUCK = fileURLToPath(new URL("fixtures/stuck.mjs", import.meta.url));
const COUNT = 20_000;
const rows = Array.from({ length: COUNT }, (_, i) => `row ${i}`);

describe("a signal during a copy", () => {
  it.each(["SIGTERM", "SIGINT"] as const)(
    "%s: the output has complete records, no gaps and no duplicates, and matches the summary",
    async (signal) => {
      writeFileSync(join(scratch.path, "in.txt"), `${rows.join("\n")}\n`);
      const target = "file:out.txt?format=raw|delay?delay_ms=50";
      const running = startCli(["copy", "file:in.txt?format=raw", target, "--drain", "--batch-size", "20"], {
        cwd: scratch.path,
      });
      await fileGrows(join(scratch.path, "out.txt"), 500);
      running.child.kill(signal);
      const { code, stdout } = await running.done;
      expect(code).toBe(0);
      const written = readFileSync(join(scratch.path, "out.txt"), "utf8");
      const lines = written.split("\n").slice(0, -1);
      expect(lines.length).toBeLessThan(COUNT);
      expect(written).toBe(`${rows.slice(0, lines.length).join("\n")}\n`);
      const [, counted] = /^stopped after copying ([\d,]+)/.exec(stdout)!;
      expect(Number(counted!.replaceAll(",", ""))).toBe(lines.length);
    },
  );

  describe("with a target that never responds", () => {
    const startStuck = async (...flags: string[]) => {
      writeFileSync(join(scratch.path, "in.txt"), "a\n");
      const args = ["copy", "file:in.txt?format=raw", "stuck:", "--plugin", STUCK, ...flags];
      const running = startCli(args, { cwd: scratch.path });
      await running.stderr(/stuck/);
      return running;
    };

    it("exits with 1 after the shutdown timeout and reports the unfinished messages", async () => {
      const running = await startStuck("--shutdown-timeout", "200ms");
      running.child.kill("SIGTERM");
      const { code, stderr } = await running.done;
      expect(code).toBe(1);
      expect(stderr).toMatch(/MQB_HOST_ABANDONED.*\n +abandoned 1 messages after 0 /);
      expect(stderr).toMatch(/grace period of 200 ms/);
    });

    it.each([
      ["SIGINT", 130],
      ["SIGTERM", 143],
    ] as const)("a second %s ends the process at once with %i", async (signal, code) => {
      const running = await startStuck();
      running.child.kill(signal);
      // Pending signals are coalesced.
      const again = setInterval(() => running.child.kill(signal), 20);
      const finished = await running.done;
      clearInterval(again);
      expect(finished).toMatchObject({ code, stdout: "" });
    });
  });
});
