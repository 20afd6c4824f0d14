/**
 * Replays the S3 cases that were recorded with mq-bridge 1.2.0. The files in `vectors/ID` are the recordings, with
 * generated values masked. Each difference (see docs/compatibility.md) is stated where it is applied.
 * Vector 725 is in local.e2e.test.ts, and 754 in s3.integration.test.ts.
 */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { gunzipSync, gzipSync } from "node:zlib";
import { batchOf, Message } from "@mqb/sdk";
import { describe, expect, it, onTestFinished } from "vitest";
import { minio, setUp } from "./helpers.ts";

const { s3, endpoint, keys, fresh } = minio("MQB_TEST_MINIO_URL");

const bytes = (id: number, name: string): Buffer => readFileSync(new URL(`vectors/${id}/${name}`, import.meta.url));
// Difference: mq-bridge sends no content type, so the server chooses one. The AWS SDK sends its own default.
const recorded = (id: number, name = "expected.txt"): string =>
  bytes(id, name).toString().replaceAll("content-type=binary/octet-stream", "content-type=application/octet-stream");
const linesOf = (text: string): string[] => text.split("\n").slice(0, -1);

/** Masks generated values. The ids in the recorded inputs start with 01900000 and are kept. */
const mask = (text: string): string =>
  text
    .replace(/(?!01900000)[\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}/g, "<UUID7>")
    .replace(/\b20\d\d\/\d\d\/\d\d\b/g, "<YYYY/MM/DD>")
    .replace(/year=\d{4}\/month=\d\d\/day=\d\d/g, "year=<Y>/month=<M>/day=<D>")
    .replace(/(updated_at_ms\\":)\d+/g, "$1<MS>");

/** Applies a difference to a recording, and fails if the recording does not contain the text. */
function differ(text: string, theirs: string, ours: string): string {
  expect(text).toContain(theirs);
  return text.replace(theirs, ours);
}

/**
 * Difference: with a `file` input, `name_by: auto` writes rolling files, because the records of a new file at the same
 * path would be skipped as a replay. The recorded names need this option.
 */
const BY_POSITION = { name_by: "source_position" };
const FLAT = { ...BY_POSITION, date_partition: false };
const PARQUET = { ...FLAT, format: "parquet" };

async function replay(id: number) {
  const { bucket, cleanup } = await fresh();
  onTestFinished(cleanup);
  const { dir, bridge, run, read } = await setUp();
  const store = (prefix: string, config: object) => ({ url: `s3://${bucket}/${prefix}`, endpoint, ...config });
  return {
    bucket,
    dir,
    store,
    run,
    read,
    put: (Key: string, Body: string | Buffer) => s3.putObject({ Bucket: bucket, Key, Body }),
    /** Copies the recorded input file to the bucket. */
    write: async (config: object, options: object = {}, output: object = {}) => {
      await dir.write("in.jsonl", recorded(id, "in.jsonl"));
      const result = await run(
        { file: { path: "in.jsonl" } },
        { object_store: store("p", config), ...output },
        options,
      );
      expect(result).toMatchObject({ outcome: "completed" });
    },
    /** Sends batches of payloads with their metadata directly to the output. */
    send: async (config: object, batches: readonly (readonly [string, Record<string, string>])[][]) => {
      const publisher = await bridge.openPublisher({ object_store: store("p", config) });
      onTestFinished(() => publisher.close());
      for (const batch of batches) {
        const messages = batch.map(([payload, metadata]) => new Message(payload, new Map(Object.entries(metadata))));
        const outcomes = await publisher.send(batchOf(messages), new AbortController().signal);
        expect(outcomes?.filter(({ type }) => type === "failed") ?? []).toEqual([]);
      }
    },
    /** Copies the prefix `in` to out.jsonl. */
    drain: (config: object, file: object = {}) =>
      run({ object_store: store("in", config) }, { file: { path: "out.jsonl", ...file } }),
    /** Lists the objects with their content in the format of the recordings. */
    dump: async (decode: (body: Buffer) => string = String) => {
      let text = "";
      for (const Key of await keys(bucket)) {
        const { Body, ContentType, Metadata } = await s3.getObject({ Bucket: bucket, Key });
        text += `# ${Key} content-type=${ContentType} metadata=${JSON.stringify(Metadata)}\n`;
        text += decode(Buffer.from(await Body!.transformToByteArray()));
      }
      return mask(text);
    },
  };
}

describe("output", () => {
  it.each([
    [713, "format normal", { ...BY_POSITION, format: "normal" }],
    [714, "Hive partitions", { name_by: "write_time", date_partition_style: "hive", format: "json" }],
    [734, "nested partitions", { name_by: "write_time", format: "normal" }],
  ])("%i: %s", async (id, _name, config) => {
    const { write, dump } = await replay(id);
    await write(config);
    expect(await dump()).toBe(recorded(id));
  });

  it("713: without name_by, the records of a file go into a rolling file", async () => {
    const { write, dump } = await replay(713);
    await write({ format: "normal" });
    // See BY_POSITION. Vector 734 is the same input with `name_by: write_time`, which adds date folders.
    expect(await dump()).toBe(recorded(734).replace(/(?<=^# p\/)\S+\//, ""));
  });

  it("715: one raw object per batch", async () => {
    const { write, dump, store } = await replay(715);
    await write(store("p/", { date_partition: false, name_by: "write_time", format: "raw" }), { batch_size: 2 });
    // The recording shows the byte FF as U+FFFD.
    expect(await dump((body) => body.toString("latin1"))).toBe(differ(recorded(715), "\ufffd", "\xff"));
  });

  it("717: s3a://, a prefix with a space and an umlaut, and an extension", async () => {
    const { bucket, write, dump } = await replay(717);
    await write({ ...FLAT, url: `s3a://${bucket}/a b/ü`, extension: "txt", format: "text" });
    expect(await dump()).toBe(recorded(717));
  });

  it.each([
    [718, "gzip", (body: Buffer) => gunzipSync(body)],
    [719, "zstd", (body: Buffer) => execFileSync("zstd", ["-dc"], { input: body })],
  ])("%i: %s", async (id, compression, decompress) => {
    const { write, dump } = await replay(id);
    await write({ ...FLAT, compression, format: "json" });
    const decode = (body: Buffer) => `magic=${body.toString("hex", 0, 4)}\n${decompress(body).toString()}`;
    expect(await dump(decode)).toBe(recorded(id));
  });
});

// This package does not depend on the PostgreSQL plugin, so the rows of 726 and 727 are sent with the position metadata
// that its inputs add.
describe("source positions", () => {
  it("726: a gap in an SQL cursor starts a new object", async () => {
    const { send, dump } = await replay(726);
    const row = (id: number, v: string) =>
      [JSON.stringify({ id, v }), { "mqb.src.sqlx_table": "orders", "mqb.src.sqlx_cursor": `${id}` }] as const;
    await send({ ...BY_POSITION, format: "json" }, [
      [row(5, "a"), row(7, "b")],
      [row(8, "c"), row(9, "d")],
    ]);
    expect(await dump()).toBe(recorded(726));
  });

  it("727: one object per transaction, and one for a file", async () => {
    const { dir, run, store, send, dump } = await replay(727);
    const config = { ...BY_POSITION, format: "raw" };
    const change = (id: number, lsn: string, ordinal: string) =>
      [
        `{"id":${id}}`,
        { "mqb.src.postgres_slot": "mqbs", "mqb.src.postgres_lsn": lsn, "mqb.src.postgres_ordinal": ordinal },
      ] as const;
    await send(config, [[change(1, "613634840", "0"), change(2, "613634840", "1"), change(3, "613635016", "0")]]);
    await dir.write("in.jsonl", recorded(727, "in.jsonl"));
    await run({ file: { path: dir.file("in.jsonl"), format: "raw" } }, { object_store: store("f", config) });
    const expected = recorded(727)
      .replace("<LSN20>", "00000000000613634840")
      .replace("<LSN20>", "00000000000613635016");
    expect((await dump()).replace(/(?<=in\.jsonl-)[\da-f]{16}/, "<HASH16>")).toBe(expected);
  });
});

// The recordings are printed by pyarrow. Names and rows are compared here; @mqb/parquet tests the column types.
describe("Parquet output", () => {
  const recordedKey = (id: number): string => linesOf(recorded(id))[0]!.slice("# ".length);
  const recordedRows = (id: number): string =>
    linesOf(recorded(id))
      .filter((line) => line.startsWith("{"))
      .join("\n")
      .replace(/([:,]) /g, "$1");

  it("721: columns are derived from all rows", async () => {
    const { bucket, write, read, store } = await replay(721);
    await write(PARQUET);
    expect(await keys(bucket)).toEqual([recordedKey(721)]);
    // Difference: mq-bridge turns an integer above 2^63 into a string.
    let expected = differ(recordedRows(721), '"huge":"18446744073709551615"', '"huge":18446744073709551615');
    // Difference: a field that is only null is not a column yet, because its type would contradict that of later files.
    expected = expected.replaceAll('"n":null,', "");
    expect((await read(store("p", { format: "parquet" }))).lines.join("\n")).toBe(expected);
  });

  it.each([
    [722, "gzip", "1f8b08"],
    [723, "zstd", "28b52ffd"],
  ])("%i: %s compresses the columns, not the object", async (id, compression, magic) => {
    const { bucket, write, read, store, dump } = await replay(id);
    await write({ ...PARQUET, compression });
    expect(await keys(bucket)).toEqual([recordedKey(id)]);
    expect(await dump((body) => body.toString("hex"))).toMatch(new RegExp(`\n50415231.*${magic}.*50415231$`));
    expect((await read(store("p", { format: "parquet" }))).lines.join("\n")).toBe(recordedRows(id));
  });

  it("735: an empty object is stored", async () => {
    const { dir, write, read, store } = await replay(735);
    await dir.write("dlq.jsonl", "");
    await write(PARQUET, {}, { middlewares: [{ dlq: { endpoint: { file: { path: "dlq.jsonl" } } } }] });
    // Difference: mq-bridge stores nothing and dead-letters both rows. They are valid, so mqb writes a JSON column.
    expect((await read(store("p", { format: "parquet" }))).lines).toEqual(['{"a":1,"e":{}}', '{"a":2,"e":null}']);
    expect(await dir.read("dlq.jsonl")).toBe("");
  });
});

describe("input", () => {
  const resuming = (path: string) => ({ checkpoint_store: `file://${path}`, cursor_id: "r1" });
  const checkpoint = (id: number, bucket: string): string =>
    differ(recorded(id, "expected.cp.json"), "_vec_", `_${bucket.replaceAll("-", "_")}_`);

  // Difference: the checkpoint also lists the recent objects.
  const withoutDetail = (text: string): string => mask(text).replace(/\\"detail\\":\\"[\da-f:]*\\",/, "");

  it("729: key order, envelopes and other lines", async () => {
    const { bucket, dir, put, drain } = await replay(729);
    const envelope = (n: number, rest: string) => `{"message_id":"01900000-0000-7000-8000-00000000000${n}",${rest}}`;
    await put("in/b.jsonl", `${envelope(1, '"payload":"one","metadata":{"k":"v","mqb.src.x":"1"}')}\nnot json\n`);
    await put("in/a/2.jsonl", envelope(2, '"payload":"two"'));
    await put("in/a.jsonl", `${envelope(3, '"payload":{"x":1.50}')}\r\n\n`);
    await put("in/empty", "");
    await put("inx/no.jsonl", "no\n");
    await put("in/z.jsonl.gz", gzipSync(`${envelope(4, '"payload":"gz"')}\n`));
    await put("in/é ü.jsonl", "raw\n");
    const config = resuming(dir.file("cp.json"));
    const expected = linesOf(recorded(729, "expected.out.jsonl"));

    expect(await drain(config)).toMatchObject({ outcome: "completed" });
    // Difference: mq-bridge delivers the gzip bytes as a record, which is garbage. mqb decompresses by the extension.
    const decompressed = expect.stringContaining('"payload":"gz"') as string;
    expect(linesOf(mask(await dir.read("out.jsonl")))).toEqual(expected.with(4, decompressed));
    expect(withoutDetail(await dir.read("cp.json"))).toBe(checkpoint(729, bucket));
  });

  it("730: a second run continues at the checkpoint", async () => {
    const { bucket, dir, put, drain } = await replay(730);
    const config = { ...resuming(dir.file("cp.json")), format: "raw" };
    await Promise.all([put("in/b", "b1\nb2\n"), put("in/c", "c1\n")]);
    await drain(config, { format: "raw" });
    await Promise.all([put("in/a", "late-before\n"), put("in/d", "d1\n"), put("in/c", "c1\nc2 changed\n")]);
    await drain(config, { format: "raw" });
    // Difference: mq-bridge misses the late and the replaced object.
    const expected = differ(recorded(730, "expected.out.jsonl"), "d1\n", "late-before\nc1\nc2 changed\nd1\n");
    expect(await dir.read("out.jsonl")).toBe(expected);
    expect(withoutDetail(await dir.read("cp.json"))).toBe(checkpoint(730, bucket));
  });

  it("731: the column types of pyarrow", async () => {
    const { dir, put, drain } = await replay(731);
    await put("in/a.parquet", bytes(731, "in.parquet"));
    await drain({ format: "parquet" });
    // Difference: mq-bridge reads NaN as null, which changes the value.
    const expected = differ(recorded(731, "expected.out.jsonl"), String.raw`\"f64\":null`, String.raw`\"f64\":\"NaN\"`);
    expect(mask(await dir.read("out.jsonl"))).toBe(expected);
  });

  it("733: a timestamp in the time zone UTC", async () => {
    const { put, read, store } = await replay(733);
    await put("in/a.parquet", bytes(733, "in.parquet"));
    // Difference: mq-bridge fails on a named time zone, although pyarrow and Spark write one.
    expect(await read(store("in", { format: "parquet" }))).toMatchObject({
      outcome: "completed",
      lines: ['{"tz":"2024-01-02T03:04:05Z"}'],
    });
  });
});
