import { mkdir, readdir } from "node:fs/promises";
import { describe, expect, it } from "vitest";
import { FsFaults } from "./fs-faults.ts";
import { Workspace } from "./support.ts";

const group = { path: "a.log", format: "raw", mode: "group_subscribe", group_id: "g" } as const;

describe("a group whose position cannot be stored", () => {
  it.each([
    ["EACCES", "."],
    ["EROFS", "."],
    ["EACCES", "a.log.g.offset"],
    ["EPERM", "a.log.g.offset.id"],
  ])("is rejected before anything is read: %s for %s", async (code, name) => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", "a\n");
    await workspace.dir.write("a.log.g.offset", "00000000000000000000");
    await workspace.dir.write("a.log.g.offset.id", "{}");
    const path = name === "." ? workspace.dir.file("a.log").replace(/.a\.log$/, "") : workspace.dir.file(name);
    using _ = new FsFaults().access(code, path);
    await expect(workspace.source(group)).rejects.toMatchObject({
      code: "MQB_FILE_NOT_WRITABLE",
      kind: "config",
      message: expect.stringContaining(code) as string,
    });
  });

  it.each(["a.log.g.offset", "a.log.g.offset.id"])("is rejected where %s is a directory", async (name) => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", "a\n");
    await mkdir(workspace.dir.file(name));
    await expect(workspace.source(group)).rejects.toMatchObject({ code: "MQB_FILE_NOT_WRITABLE" });
  });

  it("is rejected where its name is too long", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", "a\n");
    await expect(workspace.source({ ...group, group_id: "g".repeat(250) })).rejects.toMatchObject({
      code: "MQB_FILE_NOT_WRITABLE",
      message: expect.stringContaining("ENAMETOOLONG") as string,
    });
  });

  it("creates only the files of its start position before the first ack", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", "a\n");
    const source = await workspace.source(group);
    await source.close();
    expect(await readdir(workspace.dir.file("."))).toEqual(["a.log", "a.log.g.offset", "a.log.g.offset.id"]);
  });
});
