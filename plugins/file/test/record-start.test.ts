import { mkdirSync } from "node:fs";
import { expect, it } from "vitest";
import { FollowingRoute } from "./following-route.ts";
import { Workspace } from "./support.ts";

const record_start = "^\\d";

it.each([
  ["joins lines", "1 a\n\tb\n\tc\n2 d\n3 e\n\tf", ["1 a\n\tb\n\tc", "2 d", "3 e\n\tf"]],
  ["delivers the lines before the first match", "x\ny\n1 a\n", ["x\ny", "1 a"]],
  ["keeps only inner empty lines", "\n1 a\n\n\nb\n\n2 c\n\n", ["1 a\n\n\nb", "2 c"]],
  ["drops carriage returns", "1 a\r\n\tb\r\n", ["1 a\n\tb"]],
  ["ends a record at the size limit", "1 a\n\tbbbbbbbb\n\tcccccccc\n\td\n", ["1 a\n\tbbbbbbbb", "\tcccccccc\n\td"]],
  ["skips only an oversized line", `1 a\n\t${"b".repeat(30)}\n\tc\n2 d\n`, ["1 a", "\tc", "2 d"]],
])("%s", async (_, contents, records) => {
  await using workspace = await Workspace.create();
  mkdirSync(workspace.dir.file("in"));
  await workspace.dir.write("in/a.log", contents);

  for (const path of ["in/a.log", "in/*.log"]) {
    const config = { path, format: "raw", record_start, max_message_bytes: 20, on_oversize: "skip" } as const;
    expect(await (await workspace.source(config)).drain(2), path).toEqual(records);
  }
});

it("joins records across chunks", async () => {
  await using workspace = await Workspace.create();
  const records = Array.from({ length: 30_000 }, (_, n) => `${n} failed\n\tat ${"x".repeat(n % 200)}\n\tat main`);
  await workspace.dir.write("a.log", `${records.join("\n")}\n`);

  const source = await workspace.source({ path: "a.log", format: "raw", record_start });
  expect((await source.drain(4096)).join("|") === records.join("|")).toBe(true);
});

it("holds a record for two quiet seconds, and repeats its lines after a restart", async () => {
  const route = await FollowingRoute.create({ path: "logs/*.log", format: "raw", record_start });
  route.append("logs/a.log", "1 a\n2 b\n\tat one\n");
  route.append("logs/b.log", "3 c\n");
  await route.start();
  route.append("logs/b.log", "\tat three\n");
  await route.wait(1);
  await route.stop();
  expect(route.delivered).toEqual(["1 a"]);

  route.append("logs/a.log", "\tat two\n");
  await route.start();
  await route.wait(3);
  expect(route.delivered.toSorted()).toEqual(["1 a", "2 b\n\tat one\n\tat two", "3 c\n\tat three"]);

  route.append("logs/a.log", "4 d\n");
  await route.wait(4);
  expect(route.delivered.slice(3)).toEqual(["4 d"]);
});

it("keeps a record whole whose last line has no line break", async () => {
  const route = await FollowingRoute.create({ path: "in/", format: "raw", record_start, delete: true });
  route.append("in/a.log", "1 a\n\tat one\n\tat two");
  await route.drain();
  expect(route.delivered).toEqual(["1 a\n\tat one\n\tat two"]);
});

it("keeps a record whole that a copy continues", async () => {
  const route = await FollowingRoute.create({ path: "a.log", format: "raw", record_start });
  route.append("a.log", "1 a\n2 b\n");
  await route.start();

  route.append("a.log.new", "1 a\n2 b\n\tat one\n");
  route.rename("a.log.new", "a.log");
  await route.wait(5);
  expect(route.delivered).toEqual(["1 a", "2 b\n\tat one"]);
});
