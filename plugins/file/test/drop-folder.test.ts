import * as fs from "node:fs";
import { gzipSync } from "node:zlib";
import { ACK, NACK } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import { FollowingRoute } from "./following-route.ts";
import { FsFaults } from "./fs-faults.ts";
import { OpenAppender, Workspace } from "./support.ts";

async function dropFolder(path = "in/") {
  const route = await FollowingRoute.create({ path, infer_format: true, delete: true });
  route.path("in/any");
  return { route, names: () => fs.readdirSync(route.dir.file("in")).sort() };
}

it.each(["in/", "in/*"])("%s: deletes each file ten seconds after its last change", async (path) => {
  const { route, names } = await dropFolder(path);
  await route.start();
  route.append("in/a.csv", "id\n1\n");
  route.append("in/b.csv", "id\n2\n");
  route.append("in/c.csv.gz", gzipSync("id\n3\n"));
  route.append("in/d.json", '[{"id":"4"}]');
  route.append("in/empty.csv", "");
  route.append("in/header.csv", "id\n");

  await route.wait(8);
  route.append("in/a.csv", "5\n");
  expect(names()).toHaveLength(6);
  await route.wait(6);
  expect(names()).toEqual(["a.csv"]);
  await route.wait(7);
  expect(names()).toEqual([]);
  expect(route.delivered.toSorted()).toEqual([1, 2, 3, 4, 5].map((id) => `{"id":"${id}"}`));
});

it("holds half a row while its writer pauses", async () => {
  const { route, names } = await dropFolder();
  using upload = new OpenAppender(route.path("in/a.csv"));
  upload.append("id,amount\n1,100\n2,25");
  await route.start();
  await route.wait(16);
  expect(names()).toEqual(["a.csv"]);

  upload.append("00\n3,300\n");
  await route.wait(13);
  expect(route.delivered).toEqual(
    [100, 2500, 300].map((amount, index) => `{"id":"${index + 1}","amount":"${amount}"}`),
  );
  expect([names(), route.warnings, route.losses]).toEqual([[], [], []]);
});

it("delivers a last line without a line break after five minutes, and only then deletes its file", async () => {
  const { route, names } = await dropFolder();
  route.append("in/a.txt", "a\nb");
  await route.start();
  await route.skip(290);
  expect([route.delivered, names()]).toEqual([["a"], ["a.txt"]]);

  await route.wait(12);
  expect([route.delivered, names()]).toEqual([["a", "b"], []]);
});

it("reads on in a file that it has deleted", async () => {
  const { route, names } = await dropFolder();
  using upload = new OpenAppender(route.path("in/a.csv"));
  upload.append("id\n1\n");
  await route.start();
  await route.wait(13);
  expect(names()).toEqual([]);

  await route.skip(200);
  upload.append("2\n3");
  await route.wait(16);
  upload.append("0\n");
  await route.wait(2);
  expect(route.delivered).toEqual([1, 2, 30].map((id) => `{"id":"${id}"}`));
});

it("reports no loss after a restart for a file that it has deleted", async () => {
  const { route } = await dropFolder();
  route.append("in/a.txt", "a\n");
  await route.start();
  await route.wait(13);
  await route.stop();

  route.append("in/a.txt", "a\nb\n");
  await route.start();
  await route.wait(2);
  expect([route.delivered, route.warnings, route.losses]).toEqual([["a", "a", "b"], [], []]);
});

it("reads a file again that is uploaded again, and one that starts like a deleted one", async () => {
  const { route, names } = await dropFolder();
  await route.start();
  for (const [name, rows] of [
    ["a", "1\n"],
    ["a", "1\n"],
    ["b", "1\n2\n"],
  ]) {
    route.append(`in/${name}.txt`, rows!);
    await route.wait(13);
  }

  expect(route.delivered).toEqual(["1", "1", "1", "2"]);
  expect(names()).toEqual([]);
});

it("leaves links, unknown formats, rotations and withdrawn files", async () => {
  const { route, names } = await dropFolder();
  route.append("outside/secret.txt", "secret\n");
  fs.symlinkSync("../outside/secret.txt", route.path("in/link.txt"));
  fs.symlinkSync("../outside", route.path("in/linked"));
  route.append("in/upload.csv.part", "id\n");
  route.append("in/zip.csv", "PK\x03\x04 not text");
  route.append("in/cut.txt.gz", gzipSync("x").subarray(0, 12));
  route.append("in/a.txt", "a\n");
  await route.start();

  route.rename("in/a.txt", "in/a.txt.1");
  route.append("in/a.txt.1", "not read\n");
  await route.wait(30);

  expect(route.delivered).toEqual(["a"]);
  expect(names()).toEqual(["a.txt.1", "cut.txt.gz", "link.txt", "linked", "upload.csv.part", "zip.csv"]);
  expect(fs.existsSync(route.path("outside/secret.txt"))).toBe(true);
  expect(route.warnings).toHaveLength(6);
});

it("finishes a file that an upload of the same name replaces during an outage", async () => {
  const { route, names } = await dropFolder();
  await route.start();
  await route.disconnect();
  for (const text of ["old\n", "new\n"]) {
    route.append("in/.upload", text);
    route.rename("in/.upload", "in/a.txt");
    await route.wait(15);
  }
  expect(names()).toEqual(["a.txt"]);

  await route.start();
  await route.wait(2);
  expect(route.delivered).toEqual(["old", "new"]);
  expect(names()).toEqual([]);
});

it("does not repeat a file that a restart finds acknowledged", async () => {
  const { route, names } = await dropFolder();
  route.append("in/a.txt", "a\n");
  await route.start();
  await route.stop();

  await route.start();
  await route.wait(11);
  expect(route.delivered).toEqual(["a"]);
  expect(names()).toEqual([]);
});

it("waits out the ten seconds in a drain, which also accepts an empty folder", async () => {
  const { route, names } = await dropFolder();
  expect(await route.drain()).toBe(0);

  route.append("in/a.txt", "a\nb");
  expect(await route.drain()).toBe(10);
  expect(route.delivered).toEqual(["a", "b"]);
  expect(names()).toEqual([]);
});

it("keeps a file until its last record is acknowledged, also after the end of a drain", async () => {
  await using workspace = await Workspace.create();
  fs.mkdirSync(workspace.dir.file("in"));
  const path = await workspace.dir.write("in/a.txt", "a\nb\n");
  const source = await workspace.source({ path: "in/", format: "raw", delete: true });

  const delivery = await source.receive();
  expect((await source.receive()).batch.length).toBe(0);
  await delivery.commit([ACK, NACK]);
  expect(fs.existsSync(path)).toBe(true);

  expect(await source.take()).toEqual(["b"]);
  expect(fs.existsSync(path)).toBe(false);
});

it("keeps a file that has changed since the last scan", async () => {
  await using workspace = await Workspace.create();
  fs.mkdirSync(workspace.dir.file("in"));
  const path = await workspace.dir.write("in/a.txt", "a\n");
  const source = await workspace.source({ path: "in/", format: "raw", delete: true });
  const delivery = await source.receive();
  await source.receive();

  fs.appendFileSync(path, "b\n");
  await delivery.commit();
  expect(fs.readFileSync(path, "utf8")).toBe("a\nb\n");
});

it("reports a file that cannot be deleted, and does not read it again", async () => {
  const { route, names } = await dropFolder();
  route.append("in/a.txt", "a\n");
  await route.start();
  {
    using _ = new FsFaults().unlink("EACCES");
    await route.wait(20);
  }
  expect(route.warnings).toEqual([expect.stringContaining("in/a.txt was delivered, but cannot be deleted")]);

  await route.wait(1);
  expect(route.delivered).toEqual(["a"]);
  expect(names()).toEqual([]);
});

it("deletes nothing in a dry run", async () => {
  await using workspace = await Workspace.create();
  fs.mkdirSync(workspace.dir.file("in"));
  const path = await workspace.dir.write("in/a.txt", "a\n");
  const context = workspace.context({ drain: {}, readOnly: true });

  const source = await workspace.source({ path: "in/", format: "raw", delete: true }, context);
  expect(await source.drain()).toEqual(["a"]);
  await context.clock.advance(20_000);
  await source.close();
  expect(fs.existsSync(path)).toBe(true);
});
