import { appendFile, chmod, copyFile, readdir, readFile, rm, stat, truncate } from "node:fs/promises";
import { createBridge, createRegistry, silentLogger } from "@mqb/core";
import { batchOf, describeError, Message } from "@mqb/core/plugin";
import { TempDir } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";

const PARQUET = { path: "out.parquet", format: "parquet", compression: "zstd", infer_types: true };
const PARQUET_INPUT = { path: "out.parquet", format: "parquet" };
const { signal } = new AbortController();

async function setUp() {
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  const warnings: string[] = [];
  const log = { ...silentLogger, warn: (text: string) => void warnings.push(text) };
  const bridge = createBridge({ registry: createRegistry([plugin]), log, baseDir: dir.path });
  let runs = 0;
  const copy = async (input: object, output: object) => {
    const config = {
      exit_on_empty: true,
      batch_size: 2,
      startup_timeout_ms: 60_000,
      input: { file: input },
      output: { file: output },
    };
    const route = bridge.route(`copy${runs++}`, config);
    await route.start();
    return await route.done;
  };
  const write = async (...rows: string[]) => {
    await dir.write("in.jsonl", rows.map((row) => `${row}\n`).join(""));
    return await copy({ path: "in.jsonl", format: "raw" }, PARQUET);
  };
  const read = async () => {
    await dir.write("back.jsonl", "");
    expect((await copy(PARQUET_INPUT, { path: "back.jsonl", format: "raw" })).outcome).toBe("completed");
    return (await dir.read("back.jsonl")).split("\n").slice(0, -1);
  };
  /** Simulates a crash after `row` was acknowledged. */
  const crashAfter = async (row: string) => {
    const publisher = await bridge.openPublisher({ file: { ...PARQUET, path: "live.parquet" } });
    await publisher.send(batchOf([new Message(row)]), signal);
    for (const suffix of ["", ".pending"])
      await copyFile(dir.file(`live.parquet${suffix}`), dir.file(`out.parquet${suffix}`));
    await publisher.close();
  };
  return { dir, bridge, copy, write, read, crashAfter, warnings };
}

describe("format: parquet", () => {
  it.skipIf(process.platform === "win32")("gives the journal the permissions of its file", async () => {
    const { dir, bridge, write } = await setUp();
    await write('{"id":1}');
    // This mode is no default, and no usual umask changes it.
    await chmod(dir.file("out.parquet"), 0o700);

    const publisher = await bridge.openPublisher({ file: PARQUET });
    await publisher.send(batchOf([new Message('{"id":2}')]), signal);
    const { mode } = await stat(dir.file("out.parquet.pending"));
    await publisher.close();

    expect(mode & 0o777).toBe(0o700);
  });

  it("copies CSV to Parquet and back, and leaves no other file", async () => {
    const { dir, copy } = await setUp();
    const csv = 'id,name,zip\n1,"Müller, A",01234\n2,,\n3,"",9\n';
    await dir.write("in.csv", csv);
    await copy({ path: "in.csv", format: "csv", csv: { null: "" } }, PARQUET);
    await copy(PARQUET_INPUT, { path: "back.csv", format: "csv", csv: { null: "" } });
    expect(await dir.read("back.csv")).toBe(csv);
    expect((await readdir(dir.path)).sort()).toEqual(["back.csv", "in.csv", "out.parquet"]);
  });

  it("warns of each stored column that an append turns into text or JSON", async () => {
    const { write, warnings } = await setUp();
    await write('{"price":10.50,"at":"2026-01-02T10:00:00Z","u":{"on":[true]},"v":1,"n":1,"none":null,"s":"a"}');
    const misfits = '{"price":"n/a","at":"soon","u":{"on":["?"]},"v":[1],"n":1.5,"none":"a","s":1}';
    await write(misfits);
    await write(misfits);
    const changes = warnings.flatMap((text) => /changed the column (.*), because/.exec(text)?.[1] ?? []);
    expect(changes).toEqual([
      '"price" of out.parquet to string',
      '"at" of out.parquet to string',
      '"u.on[]" of out.parquet to string',
      '"v" of out.parquet to json',
    ]);
  });

  it("types CSV cells, and widens only the columns that appended rows do not fit", async () => {
    const { dir, copy, read } = await setUp();
    const append = async (rows: string) => {
      await dir.write("in.csv", `n,zip,on,day\n${rows}`);
      await copy({ path: "in.csv", format: "csv" }, PARQUET);
      return await read();
    };
    expect(await append("9,01234,TRUE,2026-01-01\n,12345,false,\n")).toEqual([
      '{"n":9,"zip":"01234","on":true,"day":"2026-01-01"}',
      '{"n":null,"zip":"12345","on":false,"day":null}',
    ]);
    expect(await append(".5,7,True,soon\n")).toEqual([
      '{"n":9.0,"zip":"01234","on":true,"day":"2026-01-01"}',
      '{"n":null,"zip":"12345","on":false,"day":null}',
      '{"n":0.5,"zip":"7","on":true,"day":"soon"}',
    ]);
  });

  it("derives the schema from all batches and all runs", async () => {
    const { write, read } = await setUp();
    await write('{"a":1}', '{"a":2}', '{"a":2.5,"late":true}');
    await write('{"a":9007199254740993,"late":"yes"}');
    expect(await read()).toEqual([
      '{"a":1.0,"late":null}',
      '{"a":2.0,"late":null}',
      '{"a":2.5,"late":"true"}',
      '{"a":9007199254740993.0,"late":"yes"}',
    ]);
  });

  it("converts to a declared schema, and keeps nested types when appending and copying", async () => {
    const { dir, copy, write, read } = await setUp();
    const schema = { "o.at": "timestamp", price: "decimal(4,2)" };
    await dir.write("typed.jsonl", '{"id":1,"price":"1.5","o":{"at":"2024-01-02 03:04:05"}}\n{"id":2,"price":1.555}\n');
    const input = { path: "typed.jsonl", format: "raw" };
    const typed = { ...PARQUET, path: "typed.parquet" };
    expect((await copy(input, { ...typed, schema })).accounting).toMatchObject({ delivered: 1, deadLettered: 1 });
    await expect(copy(input, { ...typed, schema: { price: "string" } })).rejects.toSatisfy((error) =>
      describeError(error).includes("the existing data has decimal(4,2)"),
    );
    await copy({ ...PARQUET_INPUT, path: typed.path }, PARQUET);
    await write('{"o":{"at":"2024-01-02T05:00:00+01:00"},"id":3}');
    expect(await read()).toEqual([
      '{"id":1,"price":1.50,"o":{"at":"2024-01-02T03:04:05Z"}}',
      '{"id":3,"price":null,"o":{"at":"2024-01-02T04:00:00Z"}}',
    ]);
  });

  it("rejects a payload that is not an object and keeps the rest", async () => {
    const { write, read } = await setUp();
    expect((await write('{"a":1}', "text", '{"a":2}')).accounting).toMatchObject({ delivered: 2, deadLettered: 1 });
    expect(await read()).toEqual(['{"a":1}', '{"a":2}']);
  });

  it("writes a valid file for an empty input, but none if every row is rejected", async () => {
    const { dir, write, read } = await setUp();
    await write("text");
    expect(await readdir(dir.path)).toEqual([".mqb", "in.jsonl"]);
    await write();
    expect(await read()).toEqual([]);
  });

  it("recovers acknowledged rows after a crash, without a partial last row", async () => {
    const { dir, write, read, crashAfter } = await setUp();
    await crashAfter('{\n"a": 1\n}');
    await appendFile(dir.file("out.parquet.pending"), '{"a":');
    await write('{"b":2}');
    expect(await read()).toEqual(['{"a":1,"b":null}', '{"a":null,"b":2}']);
  });

  it("does not recover the rows of a file that was removed", async () => {
    const { dir, write, read, crashAfter } = await setUp();
    await crashAfter('{"a":1}');
    await rm(dir.file("out.parquet"));
    await write('{"b":2}');
    expect(await read()).toEqual(['{"b":2}']);
  });

  it("leaves the file of another tool untouched", async () => {
    const { dir, write } = await setUp();
    await write('{"a":1}');
    const foreign = await readFile(dir.file("out.parquet"));
    foreign.write("xyz", foreign.indexOf("mqb ("));
    await dir.write("out.parquet", foreign);
    await expect(write('{"a":2}')).rejects.toSatisfy((error) => describeError(error).includes("cannot append"));
    expect(await readFile(dir.file("out.parquet"))).toEqual(foreign);
  });

  it("allows only one writing process", async () => {
    const [first, second] = [await setUp(), await setUp()];
    const publisher = await first.bridge.openPublisher({ file: PARQUET });
    const rival = second.bridge.openPublisher({ file: { ...PARQUET, path: first.dir.file("out.parquet") } });
    await expect(rival).rejects.toMatchObject({ code: "MQB_FILE_LOCKED" });
    await publisher.close();
  });

  it("names a truncated file", async () => {
    const { dir, bridge, write } = await setUp();
    await write('{"a":1}');
    await truncate(dir.file("out.parquet"), 40);
    await expect(bridge.openConsumer({ file: PARQUET_INPUT })).rejects.toThrow(
      "out.parquet is not a valid Parquet file",
    );
  });
});
