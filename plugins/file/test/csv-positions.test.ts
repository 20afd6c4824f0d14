import { gzipSync } from "node:zlib";
import { expect, it } from "vitest";
import type { FileOptions } from "../src/config.ts";
import { FollowingRoute } from "./following-route.ts";
import { Workspace } from "./support.ts";

const csv = { separator: "auto", skip: "auto", empty_rows: "skip", trim: true } as const;
const group = { path: "a.csv", format: "csv", csv, mode: "group_subscribe", group_id: "g" } as const;
const row = (id: number, name: string): string => JSON.stringify({ id: String(id), name });

async function run(workspace: Workspace, config: FileOptions): Promise<string[]> {
  const source = await workspace.source(config);
  const records = await source.drain();
  await source.close();
  return records;
}

it.each([
  ["in the title", "Stock;\n;\n", [row(1, "a"), row(2, "b")]],
  ["after the header", "Stock;\n;\nid; name\n", [row(1, "a"), row(2, "b")]],
  ["after an empty row", "Stock;\n;\nid; name\n1; a\n;\n", [row(2, "b")]],
])("a stored offset %s continues with the rows after it", async (_, done, rest) => {
  await using workspace = await Workspace.create();
  await workspace.dir.write("a.csv", "Stock;\n;\nid; name\n1; a\n;\n2; b\n");
  await workspace.dir.write("a.csv.g.offset", String(done.length).padStart(20, "0"));
  expect(await run(workspace, group)).toEqual(rest);
});

it("a file in a single-byte encoding keeps its byte offsets", async () => {
  await using workspace = await Workspace.create();
  const config = { ...group, csv: { ...csv, encoding: "windows-1252" } };
  const start = Buffer.from("Gr\xf6\xdfen\n\nid;name\n1;\xfc\x80\n;\n", "latin1");
  await workspace.dir.write("a.csv", start);
  expect(await run(workspace, config)).toEqual([row(1, "ü€")]);
  expect(Number(await workspace.dir.read("a.csv.g.offset"))).toBe(start.length);

  await workspace.append("a.csv", Buffer.from("2;\xe4\n3;\xf6\n", "latin1"));
  const { batch } = await (await workspace.source(config)).receive();
  expect(Array.from(batch, (message) => [message.text(), Number(message.metadata.get("file_offset"))])).toEqual([
    [row(2, "ä"), start.length + 4],
    [row(3, "ö"), start.length + 8],
  ]);
});

it("delete: true keeps the title and the header of a file in a single-byte encoding", async () => {
  await using workspace = await Workspace.create();
  const config = {
    path: "a.csv",
    format: "csv",
    csv: { ...csv, encoding: "latin1" },
    mode: "consume",
    delete: true,
  } as const;
  await workspace.dir.write("a.csv", Buffer.from("Gr\xf6\xdfen\n\nid;name\n1;\xfc\n", "latin1"));
  expect(await run(workspace, config)).toEqual([row(1, "ü")]);
  await workspace.append("a.csv", "2;b\n");
  expect(await run(workspace, config)).toEqual([row(2, "b")]);
});

it.each([
  ["utf-16le", "none", (text: string) => Buffer.from(text, "utf16le")],
  ["latin1", "gzip", (text: string) => gzipSync(Buffer.from(text, "latin1"))],
] as const)(
  "a followed file in %s with compression %s continues after a restart",
  async (encoding, compression, encode) => {
    const route = await FollowingRoute.create({ path: "a.csv", format: "csv", compression, csv: { ...csv, encoding } });
    route.append("a.csv", encode("Größen\n\nid;name\n1;ü\n"));
    await route.drain();
    route.append("a.csv", encode(";\n2;ä\n"));
    await route.drain();
    expect(route.delivered).toEqual([row(1, "ü"), row(2, "ä")]);
  },
);

it("a followed file is not read before its header has a row", async () => {
  const route = await FollowingRoute.create({ path: "a.csv", format: "csv", csv });
  route.append("a.csv", "Stock\n");
  await route.start();
  await route.wait(5);
  route.append("a.csv", "\nid,name\n1,a\n");
  await route.wait(1);
  expect(route.delivered).toEqual([row(1, "a")]);
});

it("a followed file with one column is delivered after a pause", async () => {
  const route = await FollowingRoute.create({ path: "a.csv", format: "csv", csv });
  route.append("a.csv", "name\na\n");
  await route.start();
  await route.wait(3);
  expect(route.delivered).toEqual(['{"name":"a"}']);
});

it("a list keeps its header when a later run finds the first value of an unnamed column", async () => {
  await using workspace = await Workspace.create();
  await workspace.dir.write("a.csv", "name,\nAda,\nBob,\n");
  expect(await run(workspace, group)).toEqual(['{"name":"Ada"}', '{"name":"Bob"}']);
  await workspace.append("a.csv", "Cy,vip\nDi,\n");
  expect(await run(workspace, group)).toEqual(['{"name":"Cy","":"vip"}', '{"name":"Di","":""}']);
});
