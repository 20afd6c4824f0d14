import { lstat, symlink } from "node:fs/promises";
import { FakeClock, recordingLogger, TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { fileStore } from "../src/index.ts";

const open = async (url: string, baseDir = "/") =>
  fileStore.open(url, {
    log: recordingLogger(),
    clock: new FakeClock(),
    baseDir,
    local: (_, make) => make(),
  });
const text = (key: string, value: string) => ({ key, value: Buffer.from(value) });

const CHECKPOINT =
  '{\n  "t:c1": "{\\"mqb_checkpoint\\":1,\\"source\\":\\"sqlx:t:id\\",\\"value\\":\\"int:5\\",\\"updated_at_ms\\":1796002405747}"\n}';

it("writes strings in the format of mq-bridge", async () => {
  await using dir = await TempDir.create();
  const store = await open(`file://${dir.file("cp.json")}`);
  await store.putMany([
    text("t:c1", '{"mqb_checkpoint":1,"source":"sqlx:t:id","value":"int:5","updated_at_ms":1796002405747}'),
  ]);
  expect(await dir.read("cp.json")).toBe(CHECKPOINT);
  await store.deleteMany(["t:c1"]);
  expect(await dir.read("cp.json")).toBe("{}");
});

it("reads the entries of mq-bridge and preserves them when it adds others", async () => {
  await using dir = await TempDir.create();
  await dir.write("cp.json", CHECKPOINT);
  const store = await open(dir.file("cp.json"));
  const [entry] = await store.getMany(["t:c1"]);
  expect(JSON.parse(Buffer.from(entry!.value).toString())).toMatchObject({ value: "int:5" });
  await store.putMany([text("sequence:s1", "1 file,file")]);
  expect(await dir.read("cp.json")).toBe(CHECKPOINT.replace("\n}", ',\n  "sequence:s1": "1 file,file"\n}'));
});

it("keeps the plain form of a string that is rewritten unchanged", async () => {
  await using dir = await TempDir.create();
  const store = await open(dir.file("cp.json"));
  const versions = new Set<string>();
  for (let i = 0; i < 4; i++) {
    const [result] = await store.putMany([text("a", "same")]);
    if (result!.type === "written") versions.add(result!.version);
  }
  expect(versions.size).toBe(4);
  expect(JSON.parse(await dir.read("cp.json"))).toMatchObject({ a: "same" });
  const again = await open(dir.file("cp.json"));
  expect((await again.getMany(["a"]))[0]?.version).toBe([...versions].at(-1));
  await again.deleteMany(["a"]);
  expect(await dir.read("cp.json")).toBe("{}");
});

it("accepts keys that resemble its reserved key", async () => {
  await using dir = await TempDir.create();
  const store = await open(dir.file("cp.json"));
  const keys = ["mqb:revisions", "mqb:revisions/x", "mqb:revisions/"];
  for (let i = 0; i < 2; i++) await store.putMany(keys.map((key) => text(key, key)));
  const again = await open(dir.file("cp.json"));
  expect((await again.getMany(keys)).map((entry) => Buffer.from(entry!.value).toString())).toEqual(keys);
});

it.each([
  ['{"a": "1"', /not valid JSON/],
  ['{"a": 1}', /"a" is neither a string nor/],
  ['{"a": {"value": "1"}}', /"a" is neither/],
  ['{"a": "1", "mqb:revisions": "what?"}', /mqb:revisions/],
])("rejects the file %j with its path and does not modify it", async (content, reason) => {
  await using dir = await TempDir.create();
  const path = await dir.write("cp.json", content);
  await expect(open(path)).rejects.toMatchObject({ code: "MQB_STATE_CORRUPT", kind: "config" });
  await expect(open(path)).rejects.toThrow(reason);
  await expect(open(path)).rejects.toThrow(path);
  expect(await dir.read("cp.json")).toBe(content);
});

it.each([
  ["", "MQB_STORE_HEADER_LOST"],
  ["  \n", "MQB_STORE_HEADER_LOST"],
  ['["a"]', "MQB_STORE_HEADER_LOST"],
  ["null", "MQB_STORE_HEADER_LOST"],
  ['{"a": "1", "mqb_format_3": ""}', "MQB_STORE_NEWER"],
  ['{"mqb_format_3": "", "trunca', "MQB_STORE_NEWER"],
  ['{"mqb_format_2":"","mqb_format_3":""}\n', "MQB_STORE_NEWER"],
  ['{"mqb_format_2":"0123', "MQB_STORE_HEADER_LOST"],
  ['{"a": {"mqb_entry": 2}}', "MQB_STORE_NEWER"],
])("rejects the format of the file %j", async (content, code) => {
  await using dir = await TempDir.create();
  const path = await dir.write("cp.json", content);
  await expect(open(path)).rejects.toMatchObject({ code, kind: "config", message: expect.stringContaining(path) });
  expect(await dir.read("cp.json")).toBe(content);
});

it("does not take the keys or values of messages for a version", async () => {
  await using dir = await TempDir.create();
  const hostile = ['{"mqb_entry": 2, "mqb_format_3": ""}', ',"mqb_format_3', "sums:mqb_format_3"];
  await (await open(dir.file("cp.json"))).putMany(hostile.map((key) => text(key, key)));
  expect(await (await open(dir.file("cp.json"))).getMany(hostile)).not.toContain(undefined);
});

it("never overwrites a file that has become corrupt while it was open", async () => {
  await using dir = await TempDir.create();
  const store = await open(dir.file("cp.json"));
  await store.putMany([text("a", "1")]);
  await dir.write("cp.json", "{ torn");
  await expect(store.putMany([text("b", "2")])).rejects.toMatchObject({ code: "MQB_STATE_CORRUPT" });
  await expect(store.getMany(["a"])).rejects.toMatchObject({ code: "MQB_STATE_CORRUPT" });
  expect(await dir.read("cp.json")).toBe("{ torn");
});

it("finds relative, absolute and encoded paths", async () => {
  await using dir = await TempDir.create();
  const forms = [
    "file:a b.json",
    "file:a%20b.json",
    "file:./a b.json",
    "a b.json",
    `file:${dir.path}/a b.json`,
    `file://${dir.path}/a%20b.json`,
    `file://localhost${dir.path}/a%20b.json`,
    `FILE://${dir.path}/a%20b.json`,
  ];
  for (const [n, url] of forms.entries()) {
    await (await open(url, dir.path)).putMany([text(String(n), url)]);
  }
  expect(Object.values(JSON.parse(await dir.read("a b.json")) as object)).toEqual(forms);
});

it.each(["file:", "file:///", "file:///a/", "file://host/a.json", "file://a.json", "file:a.json?ttl=5"])(
  "rejects %s",
  async (url) => {
    await expect(open(url)).rejects.toMatchObject({ code: "MQB_STATE_INVALID_URL", kind: "config" });
  },
);

it("creates missing directories only on a write", async () => {
  await using dir = await TempDir.create();
  const store = await open(dir.file("x", "y", "cp.json"));
  await expect(lstat(dir.file("x"))).rejects.toThrow();
  await store.putMany([text("a", "1")]);
  expect(await dir.read("x/y/cp.json")).toBe('{\n  "a": "1"\n}');
});

it("follows a link instead of replacing it", async () => {
  await using dir = await TempDir.create();
  await dir.write("real.json", "{}");
  await symlink(dir.file("real.json"), dir.file("link.json"));
  await (await open(dir.file("link.json"))).putMany([text("a", "1")]);
  expect((await lstat(dir.file("link.json"))).isSymbolicLink()).toBe(true);
  expect(await dir.read("real.json")).toContain('"a": "1"');
});
