import { readdirSync, readFileSync } from "node:fs";
import { mkdir, utimes } from "node:fs/promises";
import { dirname, relative } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, describeError, Message } from "@mqb/sdk";
import standard from "@mqb/standard";
import { fakePlugin, ScriptedConsumer, TempDir, testConnector } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { rows, setUp, sides } from "./helpers.ts";
import { testStaging } from "./staging-suite.ts";

const KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
const UUID = "[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f-]{21}";
const RAW = { url: "store", format: "raw" };
const RESUMING = { ...RAW, cursor_id: "c1", checkpoint_store: "cp.json" };
const vector = (name: string): Buffer => readFileSync(new URL(`vectors/${name}`, import.meta.url));
const part = (start: number, end: number): string =>
  `part-file-input.txt-aec75445d976fadd-0000000000-${String(start).padStart(20, "0")}-${String(end).padStart(20, "0")}`;

function objects(dir: TempDir): Map<string, Buffer> {
  const files = readdirSync(dir.file("store"), { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
  const paths = files
    .map((one) => `${one.parentPath}/${one.name}`)
    .filter((path) => !path.includes("/_mqb/"))
    .sort();
  return new Map(paths.map((path) => [relative(dir.file("store"), path), readFileSync(path)]));
}

async function put(dir: TempDir, contents: Record<string, string | Buffer>): Promise<void> {
  for (const [key, content] of Object.entries(contents)) {
    await mkdir(dirname(dir.file("store", key)), { recursive: true });
    await dir.write(`store/${key}`, content);
  }
}

testConnector(
  { describe, it },
  {
    plugin,
    plugins: [standard],
    endpoint: "object_store",
    config: sides({ url: "store" }),
    subset: "smoke",
    fixture: {
      rejectedMessage: () => new Message("x", new Map([["k", "\ud800"]])),
      async fresh() {
        const dir = await TempDir.create();
        return { ...sides({ url: dir.path }), folder: dir.path, cleanup: () => dir.remove() };
      },
    },
  },
);

testStaging("a local directory", async () => ({ url: (await setUp()).dir.file("store") }));

it("removes the staged files of a crash once they are an hour old", async () => {
  const { dir, write } = await setUp();
  await put(dir, { "_mqb/.stage-old": "x", "_mqb/.stage-young": "x" });
  await utimes(dir.file("store/_mqb/.stage-old"), 0, Date.now() / 1000 - 3700);
  await write(["a"], { ...RAW, name_by: "auto" });
  expect(readdirSync(dir.file("store/_mqb"))).toEqual([".stage-young"]);
});

describe("vectors of mq-bridge", () => {
  it("174: writes envelopes under a UUIDv7", async () => {
    const { dir, run } = await setUp();
    await dir.write("input.jsonl", vector("174-input.jsonl"));
    const output = { url: `file://${dir.file("store")}`, date_partition: false, name_by: "write_time" };
    await run({ file: { path: "input.jsonl" } }, { object_store: output });
    expect([...objects(dir)]).toEqual([[expect.stringMatching(`^${UUID}\\.jsonl$`), vector("174-object.jsonl")]]);
  });

  it("175: writes CSV into Hive partitions, with a header in each object", async () => {
    const { dir, write } = await setUp();
    const config = { url: "store", name_by: "write_time", date_partition_style: "hive", format: "csv" };
    await write(['{"a":1,"b":"x"}', '{"c":2}'], config, { batch_size: 1 });
    const name = expect.stringMatching(`^year=\\d{4}/month=\\d\\d/day=\\d\\d/${UUID}\\.csv$`) as string;
    expect([...objects(dir)]).toEqual([
      [name, Buffer.from("a,b\n1,x\n")],
      [name, Buffer.from("c\n2\n")],
    ]);
  });

  it("177: derives the name of a compressed part", async () => {
    const { dir, write } = await setUp();
    await write(["a", "b"], { ...RAW, name_by: "source_position", compression: "gzip" });
    expect(gunzipSync(objects(dir).get(`${part(0, 1)}.bin.gz`)!).toString()).toBe("a\nb\n");
  });

  it("178, 397: writes and reads the same Parquet rows", async () => {
    const { dir, write, read } = await setUp();
    const config = { url: "store", format: "parquet" };
    await write(['{"i":1,"s":"a","f":1.5,"b":true,"n":null}', '{"i":2,"s":"b","f":2,"b":false,"x":[1]}'], config);
    await put(dir, { "in.parquet": vector("397.parquet") });
    expect([...objects(dir).keys()]).toEqual(["in.parquet", `${part(0, 1)}.parquet`]);
    const expected = [
      '{"i":1,"s":"a","f":1.5,"b":true,"n":null,"x":null}',
      '{"i":2,"s":"b","f":2.0,"b":false,"n":null,"x":[1]}',
    ];
    // A column gets its type, and is written, once it has a value.
    const withoutNullColumn = expected.map((row) => row.replace('"n":null,', ""));
    expect((await read(config)).lines).toEqual([...expected, ...withoutNullColumn]);
  });

  it("179: reads in key order and stores the last key", async () => {
    const { dir, read } = await setUp();
    await put(dir, { "a.bin": "1\n2\n", "b.bin": "3\n", "b/x.bin": "4", "c.bin": "", "d.bin#17": "staged\n" });
    const url = `file://${dir.file("store")}`;
    expect((await read({ ...RESUMING, url })).lines).toEqual(["1", "2", "3", "4"]);
    const stored = (JSON.parse(await dir.read("cp.json")) as Record<string, string>)[`${url.replace(/\W/g, "_")}:c1`];
    expect(JSON.parse(stored!)).toMatchObject({ source: "object_store", value: dir.file("store/c.bin").slice(1) });
    await put(dir, { "e/f.bin": "5\n" });
    expect((await read({ ...RESUMING, url })).lines).toEqual(["5"]);
  });

  it("reads a file whose name only resembles a staging file", async () => {
    const { dir, read } = await setUp();
    await put(dir, { "invoice#12": "1\n" });
    expect((await read(RAW)).lines).toEqual(["1"]);
  });

  it("725: a rejected record splits its part", async () => {
    const { dir, write } = await setUp();
    await write(['{"a":1}', "text", "[1]", "{}", '{"a":"str"}'], { url: "store", format: "parquet" });
    expect([...objects(dir).keys()]).toEqual([`${part(0, 0)}.parquet`, `${part(3, 4)}.parquet`]);
  });
});

describe("formats", () => {
  it.each([
    ["normal", "none", true, "jsonl.enc"],
    ["json", "zstd", false, "jsonl.zst"],
    ["text", "lz4", false, "jsonl.lz4"],
    ["raw", "gzip", true, "bin.gz.enc"],
    ["csv", "zstd", true, "csv.zst.enc"],
    ["parquet", "lz4", true, "parquet.enc"],
  ])("%s with compression %s and encryption %s", async (format, compression, isEncrypted, extension) => {
    const { dir, write, read } = await setUp();
    const config = { url: "store", format, compression, ...(isEncrypted && { encryption: { key: KEY } }) };
    await write(rows(25), { ...config, name_by: "write_time", date_partition: false }, { batch_size: 10 });
    await write(rows(25), { ...config, name_by: "auto" }, { batch_size: 10, concurrency: 4 });
    // One object per batch, and one rolling file.
    expect([...objects(dir).keys()]).toEqual(Array(4).fill(expect.stringMatching(`[\\da-f]\\.${extension}$`)));
    expect((await read(config, { batch_size: 7 })).lines).toEqual([...rows(25), ...rows(25)]);
  });
});

describe("name_by", () => {
  it("writes nothing twice when a replay has other batch boundaries", async () => {
    const { dir, write, read } = await setUp();
    await write(rows(5), RAW, { batch_size: 3 });
    await write(rows(9), RAW, { batch_size: 4, concurrency: 4 });
    expect([...objects(dir).keys()]).toEqual(
      [part(0, 2), part(3, 4), part(5, 7), part(8, 8)].map((one) => `${one}.bin`),
    );
    expect((await read(RAW)).lines).toEqual(rows(9));
  });

  it("auto does not mistake a new file at the same path for a replay", async () => {
    const { write, read } = await setUp();
    for (const day of ["monday", "tuesday"]) await write([day], { ...RAW, name_by: "auto" });
    expect((await read(RAW)).lines).toEqual(["monday", "tuesday"]);
  });

  it("does not count the parts of another sink in a subdirectory", async () => {
    const { dir, write } = await setUp();
    await write(rows(2), { ...RAW, url: "store/other" });
    await write(rows(2), RAW);
    expect(objects(dir).size).toBe(2);
  });

  const at = (offset: number, payload = String(offset)): Message => {
    const position = { topic: "t", partition: "0", offset: String(offset) };
    return new Message(
      payload,
      new Map(Object.entries(position).map(([key, value]) => [`mqb.src.kafka_${key}`, value])),
    );
  };

  it("writes overlapping concurrent batches once, and keeps a different record with the same position", async () => {
    const { bridge, read } = await setUp();
    const publisher = await bridge.openPublisher({ object_store: { ...RAW, name_by: "source_position" } });
    const send = (...messages: Message[]) => publisher.send(batchOf(messages), new AbortController().signal);
    await Promise.all([send(at(0), at(1), at(2)), send(at(1), at(2), at(3)), send(at(4), at(4), at(4, "other"))]);
    await publisher.close();
    expect((await read(RAW)).lines.sort()).toEqual(["0", "1", "2", "3", "4", "other"]);
  });

  it.each([
    ["auto", {}, [], "effectively_once"],
    ["idempotency: false", { idempotency: false }, [], "at_least_once"],
    ["name_by over idempotency", { idempotency: false, name_by: "source_position" }, [], "effectively_once"],
    ["auto with CSV", { format: "csv" }, [], "at_least_once"],
    ["rolling CSV", { format: "csv", roll_rows: 9 }, [], "effectively_once"],
    ["partitions", { partition_by: "a", partition_time: "t" }, [], "effectively_once"],
    ["rolling with write_time", { name_by: "write_time", roll_bytes: 1 }, [], "at_least_once"],
    ["auto behind pack", {}, [{ pack: {} }], "at_least_once"],
  ])("%s", async (_name, options, middlewares, level) => {
    const originKeys = ["mqb.src.kafka_offset"];
    const input = { positions: "replayable", tracksPositions: true, originKeys, redelivery: "durable" } as const;
    const log = fakePlugin({ kafka: { consumer: () => new ScriptedConsumer(), input } });
    const bridge = createBridge({ registry: createRegistry([plugin, standard, log]) });
    const output = { object_store: { url: "s3://b/p", ...options }, middlewares };
    expect(bridge.check("r", { input: { kafka: {} }, output }).plan?.guarantee.level).toBe(level);
  });
});

it("a templated prefix groups messages and cannot leave its path segment", async () => {
  const { dir, write } = await setUp();
  const lines = ["eu", "us", "..", "a/b", "eu"].map((region) => `{"r":"${region}"}`);
  const config = { ...RAW, url: "store/${payload:r}", extension: "ndjson" };
  expect((await write(lines, config)).accounting).toMatchObject({ delivered: 5, deadLettered: 0 });
  await write(lines, config, { batch_size: 1 });
  expect([...objects(dir).keys()]).toEqual(
    [`%2E%2E/${part(2, 2)}`, `a%2Fb/${part(3, 3)}`, `eu/${part(0, 0)}`, `eu/${part(4, 4)}`, `us/${part(1, 1)}`].map(
      (one) => `${one}.ndjson`,
    ),
  );
});

describe("the source", () => {
  const truncated = gzipSync("2\n").subarray(0, 12);

  it("resumes inside an object, unless the object was replaced", async () => {
    const { dir, bridge, read } = await setUp();
    const takeTwo = async () => {
      const consumer = await bridge.openConsumer({ object_store: RESUMING });
      await (await consumer.receive(2, new AbortController().signal)).commit();
      await consumer.close();
    };
    await put(dir, { a: "1\n2\n3\n" });
    await takeTwo();
    expect((await read(RESUMING)).lines).toEqual(["3"]);
    await put(dir, { b: "4\n5\n6\n" });
    await takeTwo();
    await put(dir, { b: "7\n8\n9\n10\n" });
    expect((await read(RESUMING)).lines).toEqual(["7", "8", "9", "10"]);
  });

  it("delivers the objects before a corrupt one, and does not pass it", async () => {
    const { dir, read } = await setUp();
    const config = { ...RESUMING, compression: "gzip" };
    await put(dir, { a: gzipSync("1\n"), b: truncated, c: gzipSync("3\n") });
    expect(await read(config)).toMatchObject({ outcome: "failed", lines: ["1"] });
    await put(dir, { b: gzipSync("2\n") });
    expect((await read(config)).lines).toEqual(["2", "3"]);
  });

  it("reads a single object", async () => {
    const { dir, read } = await setUp();
    await put(dir, { a: "1\n", ab: "2\n" });
    expect((await read({ ...RAW, url: "store/a" })).lines).toEqual(["1"]);
  });

  it.each([
    ["a truncated archive", { compression: "gzip" }, "b.gz", truncated],
    ["a corrupt Parquet file", { format: "parquet" }, "b.parquet", vector("397.parquet").subarray(0, 900)],
    ["an archive without compression or its extension", {}, "b", gzipSync("2\n")],
    ["Parquet without its format", {}, "b.parquet", vector("397.parquet")],
    ["an oversized object", { max_object_bytes: 3, on_decode_error: "skip" }, "b", "12345\n"],
    ["a decompression bomb", { max_object_bytes: 200, compression: "gzip" }, "b.gz", gzipSync("a\n".repeat(9000))],
  ])("fails on %s and names the object", async (_name, options, key, content) => {
    const { dir, read } = await setUp();
    await put(dir, { [key]: content });
    const { outcome, error } = await read({ ...RAW, ...options });
    expect([outcome, describeError(error)]).toEqual(["failed", expect.stringContaining(`store/${key}`)]);
  });

  it("skips a corrupt object on request, but only after another one was decoded", async () => {
    const { dir, read } = await setUp();
    const config = { ...RAW, compression: "gzip", on_decode_error: "skip" };
    await put(dir, { b: truncated, c: gzipSync("3\n") });
    expect(await read(config)).toMatchObject({ outcome: "failed", lines: [] });
    await put(dir, { a: gzipSync("1\n") });
    expect(await read(config)).toMatchObject({ outcome: "completed", lines: ["1", "3"] });
  });
});

it.each([
  ["out.jsonl", '{"n":1.10}\n{"n":2}\n'],
  ["out.json", '[\n{"n":1.10},\n{"n":2}\n]\n'],
])("writes and reads the format that the URI %s names", async (name, content) => {
  await using dir = await TempDir.create();
  const bridge = createBridge({ registry: createRegistry([plugin]), baseDir: dir.path });
  const endpoint = (side: "input" | "output") => ({
    object_store: plugin.schemes!["local-store"]!.config(
      { scheme: "local-store", body: `store/${name}`, params: [] },
      side,
    ),
  });
  const { signal } = new AbortController();
  const publisher = await bridge.openPublisher(endpoint("output"));
  await publisher.send(batchOf([new Message('{"n":1.10}'), new Message('{"n":2}')]), signal);
  await publisher.close();
  expect([...objects(dir)]).toEqual([[expect.stringMatching(`${UUID}${name.slice(3)}$`), Buffer.from(content)]]);
  const consumer = await bridge.openConsumer(endpoint("input"));
  const { batch } = await consumer.receive(10, signal);
  expect(batch.at(0).text()).toBe('{"n":1.10}');
  await consumer.close();
});
