import { appendFileSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { runCli, startCli } from "./support/cli.ts";
import { folderPerTest } from "./support/folder.ts";

const scratch = folderPerTest();

const ROUNDS = 8;
const ROWS_PER_ROUND = 400;
const COUNT = ROUNDS * ROWS_PER_ROUND;
const rows = Array.from({ length: COUNT }, (_, i) => `row ${i}`);
const file = (name: string): string => join(scratch.path, name);

const size = (name: string): number => (existsSync(file(name)) ? statSync(file(name)).size : 0);
const partNames = (): string[] =>
  existsSync(file("parts"))
    ? readdirSync(file("parts"))
        .filter((name) => name.startsWith("part-"))
        .sort()
    : [];

const GROUP = "file:in.txt?format=raw&mode=group_subscribe&group_id=g";

/** Kills several copies at different times after they have made progress, then lets one finish. */
async function killRepeatedly(source: string, target: string, written: () => number): Promise<void> {
  const args = ["copy", source, target, "--batch-size", "50"];
  for (let round = 0; round < ROUNDS; round++) {
    // Each copy has new rows and does not drain, so it is killed however late the signal is sent.
    appendFileSync(file("in.txt"), `${rows.slice(round * ROWS_PER_ROUND, (round + 1) * ROWS_PER_ROUND).join("\n")}\n`);
    const before = written();
    const running = startCli(args, { cwd: scratch.path });
    const poller = setInterval(() => {
      if (written() === before) return;
      clearInterval(poller);
      setTimeout(() => running.child.kill("SIGKILL"), round * 5);
    }, 2);
    const result = await running.done;
    clearInterval(poller);
    expect(result).toMatchObject({ code: "SIGKILL" });
  }
  expect(await runCli([...args, "--drain"], { cwd: scratch.path })).toMatchObject({ code: 0 });
}

describe("after a kill -9 at any moment a copy starts again", () => {
  it.each(["shared", "batch"])("and every row is in the file intact, with fsync: %s", async (fsync) => {
    await killRepeatedly(GROUP, `file:out.txt?format=raw&fsync=${fsync}|delay?delay_ms=6`, () => size("out.txt"));
    const written = readFileSync(file("out.txt"), "utf8").split("\n").slice(0, -1);
    expect(new Set(written)).toEqual(new Set(rows));
    // With a shared sync, the number of repeats depends on the time at which the kill arrives.
    if (fsync === "batch") expect(written.length).toBeLessThan(COUNT + ROUNDS * 50 * 4);
  });

  it("and every row is in the part files once, and no partial file is ever visible", async () => {
    const target = "file:parts?format=raw&name_by=source_position|delay?delay_ms=6";
    await killRepeatedly("file:in.txt?format=raw", target, () => partNames().length);
    const written = partNames().map((name) => readFileSync(file(join("parts", name)), "utf8"));
    expect(written.every((text) => text.endsWith("\n"))).toBe(true);
    expect(written.join("")).toBe(`${rows.join("\n")}\n`);
  });

  it("and every row is in both files of a fanout, of which one is slower", async () => {
    const options = "%3Fformat=raw%26fsync=batch";
    const target = `fanout:?to=file:a.txt${options}%7Cdelay%3Fdelay_ms=6&to=file:b.txt${options}`;
    await killRepeatedly(GROUP, target, () => size("a.txt"));
    for (const name of ["a.txt", "b.txt"]) {
      const written = readFileSync(file(name), "utf8").split("\n").slice(0, -1);
      expect(new Set(written)).toEqual(new Set(rows));
      expect(written.length).toBeLessThan(COUNT + ROUNDS * 50 * 4);
    }
  });

  it.each([
    ["all zeros", "\0".repeat(20)],
    ["invalid", "not a position\n"],
  ])("unless the stored position is %s", async (_, content) => {
    writeFileSync(file("in.txt"), "a\nb\n");
    writeFileSync(file("in.txt.g.offset"), content);
    const { code, stderr } = await runCli(["copy", GROUP, "file:out.txt?format=raw", "--drain"], { cwd: scratch.path });
    expect([code, readFileSync(file("in.txt.g.offset"), "utf8")]).toEqual([1, content]);
    expect(stderr).toContain("in.txt.g.offset has no valid header");
  });

  it("although mq-bridge has left an empty position", async () => {
    writeFileSync(file("in.txt"), "a\nb\n");
    writeFileSync(file("in.txt.g.offset"), "");
    const { code, stderr } = await runCli(["copy", GROUP, "file:out.txt?format=raw", "--drain"], {
      cwd: scratch.path,
    });
    expect([code, readFileSync(file("out.txt"), "utf8")]).toEqual([0, "a\nb\n"]);
    expect(stderr).toMatch(/warning: .*in\.txt\.g\.offset/);
  });
});
