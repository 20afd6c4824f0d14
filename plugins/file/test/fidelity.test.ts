import { readFile } from "node:fs/promises";
import { createBridge, createRegistry } from "@mqb/core";
import { Message } from "@mqb/core/plugin";
import { recordingLogger, TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin, { type FileOptions } from "../src/index.ts";
import { Workspace } from "./support.ts";

type Options = Omit<FileOptions, "path">;

const RAW = { format: "raw" } as const;
const CSV = { format: "csv" } as const;

/** Drains a file with this content into a new file. */
async function copy(content: string | Buffer, input: Options, output: Options, batch_size = 100) {
  await using dir = await TempDir.create();
  await dir.write("in", content);
  const log = recordingLogger();
  const route = createBridge({ registry: createRegistry([plugin]), baseDir: dir.path, log }).route("r", {
    input: { file: { path: "in", ...input } },
    output: { file: { path: "out", ...output } },
    exit_on_empty: true,
    batch_size,
  });
  await route.start();
  const result = await route.done;
  const bytes = await readFile(dir.file("out"));
  return { ...result, bytes, text: bytes.toString(), warnings: log.at("warn") };
}

const jsonl = (...values: unknown[]): string => values.map((value) => `${JSON.stringify(value)}\n`).join("");

describe("null in CSV", () => {
  const rows = jsonl({ a: null, b: "", c: "null" }, { a: "\\N", b: null, c: null });
  const EMPTY_MARKER = { ...CSV, csv: { null: "" } };

  it("is written as null by default, and with an empty marker the empty string is quoted", async () => {
    expect((await copy(rows, RAW, CSV)).text).toBe("a,b,c\nnull,,null\n\\N,null,null\n");
    expect((await copy(rows, RAW, EMPTY_MARKER)).text).toBe('a,b,c\n,"",null\n\\N,,\n');
  });

  it.each(["", "\\N", "null"])("survives a round trip with the marker %j", async (marker) => {
    const options = { ...CSV, csv: { null: marker } };
    const { text } = await copy(rows, RAW, options);
    expect((await copy(text, options, RAW)).text).toBe(rows);
    expect((await copy(text, options, options)).text).toBe(text);
  });

  it("is rejected if it is the only cell of a row and its marker is empty", async () => {
    const { text, accounting } = await copy(jsonl({ a: null }, { a: "" }), RAW, EMPTY_MARKER);
    expect(text).toBe('a\n""\n');
    expect(accounting).toMatchObject({ delivered: 1, deadLettered: 1 });
  });
});

describe("a field that the first row lacks", () => {
  const objects = jsonl({ id: 1, j: { a: 1 }, z: 1 }, { id: 2, j: { b: 2 }, z: 2 });

  it("makes an object with varying keys a JSON column", async () => {
    expect((await copy(objects, RAW, CSV)).text).toBe('id,j,z\n1,"{""a"":1}",1\n2,"{""b"":2}",2\n');
  });

  it("adds a column within the first batch", async () => {
    expect((await copy(jsonl({ a: 1 }, { b: 2 }), RAW, CSV)).text).toBe("a,b\n1,\n,2\n");
    const flattened = await copy(objects, RAW, { ...CSV, csv: { nested: "flatten" } });
    expect(flattened.text).toBe("id,j.a,z,j.b\n1,1,1,\n2,,2,2\n");
  });

  it("fails a drain in a later batch without dropping anything", async () => {
    const result = await copy(objects, RAW, CSV, 1);
    expect(result).toMatchObject({
      text: "id,j.a,z\n1,1,1\n",
      outcome: "failed",
      error: { code: "MQB_FORMATS_CSV_NEW_COLUMN", message: expect.stringContaining('"j.b"') },
      accounting: { delivered: 1, dropped: 0 },
    });
  });

  it("is an environment fault of a running route, from that record on", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("out", "a\n");
    const sink = await workspace.sink({ path: "out", ...CSV });
    const outcomes = await sink.send(
      ...['{"a":1,"b":null}', '{"a":2,"b":2}', '{"a":3}'].map((text) => new Message(text)),
    );
    const kept = { error: { kind: "connection" } };
    expect(outcomes).toMatchObject([{ type: "accepted" }, kept, kept]);
    expect(await workspace.dir.read("out")).toBe("a\n1\n");
  });

  it("is dropped with one warning with on_mismatch: warn", async () => {
    await using workspace = await Workspace.create();
    const context = workspace.context({ side: "output" });
    const sink = await workspace.sink({ path: "out", ...CSV, csv: { on_mismatch: "warn" } }, context);
    await sink.send(new Message('{"a":1}'));
    for (let n = 0; n < 12; n++) await sink.send(new Message('{"a":1,"b":2}'));
    expect(context.log.at("warn")).toEqual(['out: csv.on_mismatch: warn omits fields without a column, such as "b"']);
    expect(await workspace.dir.read("out")).toBe(`a\n${"1\n".repeat(13)}`);
  });
});

it("keeps the columns of a CSV file without a header across a reconnect", async () => {
  await using workspace = await Workspace.create();
  const context = workspace.context({ side: "output" });
  for (const payload of ['{"a":1,"b":2}', '{"b":4,"a":3}']) {
    const sink = await workspace.sink({ path: "out", ...CSV, csv: { header: false } }, context);
    await sink.send(new Message(payload));
    await sink.close();
  }
  expect(await workspace.dir.read("out")).toBe("1,2\n3,4\n");
});

describe("a CSV file that is not UTF-8", () => {
  const latin1 = (text: string): Buffer => Buffer.from(text, "latin1");
  const content = latin1('id,name\n0,"two\nlines"\n1,M\xfcller\n2,\x80\n');

  it.each(["latin1", "windows-1252"])("is decoded as %s", async (encoding) => {
    const { text, warnings } = await copy(
      latin1("id,gr\xf6\xdfe\n1,M\xfcller\n2,\x80"),
      { ...CSV, csv: { encoding } },
      RAW,
    );
    expect(text).toBe(jsonl({ id: "1", größe: "Müller" }, { id: "2", größe: "€" }));
    expect(warnings).toEqual([]);
  });

  it("fails at a header that is not UTF-8", async () => {
    const { error } = await copy(latin1("\xe4\n1\n"), CSV, RAW);
    expect(String(error)).toContain("(line 1): the line is not valid UTF-8");
  });

  it("fails at that line by default", async () => {
    expect(await copy(content, CSV, RAW)).toMatchObject({
      text: jsonl({ id: "0", name: "two\nlines" }),
      outcome: "failed",
      error: { message: "in, byte 22 (line 4): the line is not valid UTF-8" },
    });
  });
});

it("fails on bare CR line endings in CSV, and reads them with that delimiter", async () => {
  const content = "a,b\r1,2\r";
  expect(await copy(content, CSV, RAW)).toMatchObject({ outcome: "failed", error: { code: "MQB_FORMATS_BARE_CR" } });
  expect((await copy(content, { ...CSV, delimiter: "0x0d" }, RAW)).text).toBe(jsonl({ a: "1", b: "2" }));
  expect((await copy('\r\n"a\rb"\r\n1\r\n', CSV, RAW)).text).toBe(jsonl({ "a\rb": "1" }));
});

it.each(["a,b\n1,2\n3\n", "a,b\n1,2\n3,4,5\n"])("fails at the ragged row of %j", async (content) => {
  expect(await copy(content, CSV, RAW)).toMatchObject({
    text: jsonl({ a: "1", b: "2" }),
    error: { code: "MQB_FORMATS_RAGGED_ROW" },
  });
});

describe("a payload that is not one line", () => {
  const messages = ["a", "", "<a>\n</a>", "d\r", '{"e":\n1}'].map((text) => new Message(text));

  it("is rejected by a JSON Lines file, unless it is JSON", async () => {
    await using workspace = await Workspace.create();
    const sink = await workspace.sink({ path: "out", ...RAW, single_line_json: true });
    expect(await sink.send(...messages)).toMatchObject([
      { type: "accepted" },
      { error: { code: "MQB_FORMATS_NOT_A_LINE" } },
      { error: { code: "MQB_FORMATS_DELIMITER_IN_PAYLOAD" } },
      { error: { code: "MQB_FORMATS_NOT_A_LINE" } },
      { type: "accepted" },
    ]);
    expect(await workspace.dir.read("out")).toBe('a\n{"e":1}\n');
  });

  it("is written as its lines if its content type is NDJSON", async () => {
    await using workspace = await Workspace.create();
    const sink = await workspace.sink({ path: "out", ...RAW, single_line_json: true });
    await sink.send(new Message('{"a":1}\n{"a":2}\n', new Map([["content-type", "application/x-ndjson"]])));
    expect(await workspace.dir.read("out")).toBe('{"a":1}\n{"a":2}\n');
  });

  it("is written as it is with format: raw", async () => {
    await using workspace = await Workspace.create();
    const context = workspace.context({ side: "output" });
    await (await workspace.sink({ path: "out", ...RAW }, context)).send(...messages);
    expect(await workspace.dir.read("out")).toBe('a\n\n<a>\n</a>\nd\r\n{"e":\n1}\n');
    expect(context.log.at("warn")).toEqual([]);
  });
});

it.each(["a\ntoo long\nb\n", "a\nb\ntoo long"])("counts the record that on_oversize skips in %j", async (content) => {
  const result = await copy(content, { ...RAW, max_message_bytes: 3, on_oversize: "skip" }, RAW);
  expect(result).toMatchObject({ text: "a\nb\n", accounting: { received: 3, delivered: 2, rejected: 1 } });
});

describe("a copy between files", () => {
  it.each(["normal", "json", "text"] as const)("preserves ids, metadata and bytes in format %s", async (format) => {
    await using workspace = await Workspace.create();
    const payloads = ["", "a\r\nb", "[1,2]", '{"n":12345678901234567890.10}', "null", Buffer.of(0xff, 0, 10)];
    const messages = payloads.map((payload, n) => new Message(payload, new Map([["__proto__", `ä\n${n}`]])));
    await (await workspace.sink({ path: "a", format })).send(...messages);
    const original = await readFile(workspace.dir.file("a"));
    expect((await copy(original, { format }, { format })).bytes).toEqual(original);
    const { batch } = await (await workspace.source({ path: "a", format })).receive();
    const parts = ({ id, metadata, payload }: Message) => [id, [...metadata], Buffer.from(payload)];
    expect(Array.from(batch, parts)).toEqual(messages.map(parts));
  });

  it.each(["raw", "csv", "normal"] as const)("gives equal %s records distinct ids", async (format) => {
    const { text } = await copy("{}\n".repeat(1001), { format }, {});
    const ids = text
      .trimEnd()
      .split("\n")
      .map((line) => (JSON.parse(line) as { message_id: string }).message_id);
    expect(new Set(ids).size).toBe(format === "csv" ? 1000 : 1001);
  });
});
