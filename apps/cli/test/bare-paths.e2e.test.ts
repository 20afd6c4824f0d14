import { appendFileSync, chmodSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { runCli, startCli } from "./support/cli.ts";
import { runCommand } from "./support/command.ts";
import { folderPerTest } from "./support/folder.ts";

const CSV = 'id,name\n1,"Ada, Countess"\n2,Grace\n';
const JSONL = '{"id":"1","name":"Ada, Countess"}\n{"id":"2","name":"Grace"}\n';

const folder = folderPerTest();
const at = (name: string) => join(folder.path, name);
const read = (name: string) => readFileSync(at(name), "utf8");
const copy = (...args: string[]) => runCommand(["copy", ...args], { cwd: folder.path });

describe("a bare path", () => {
  it("converts CSV to one JSON object per row and exits", async () => {
    folder.write("orders.csv", CSV);
    expect(await copy("orders.csv", "orders.jsonl")).toMatchObject({ code: 0, stderr: "" });
    expect(read("orders.jsonl")).toBe(JSONL);
  });

  it("takes the format from the extension before a compression suffix", async () => {
    folder.write("in.ndjson", JSONL);
    await copy("in.ndjson", "a.tsv.gz");
    expect(gunzipSync(readFileSync(at("a.tsv.gz"))).toString()).toBe("id\tname\n1\tAda, Countess\n2\tGrace\n");
    await copy("a.tsv.gz?csv.header=true", "b.CSV.zst");
    await copy("b.CSV.zst", "c.jsonl.lz4");
    expect((await copy("c.jsonl.lz4", "-")).stdout).toBe(JSONL);
  });

  it("is one payload per line on standard input and output", async () => {
    const stdin = `${JSONL}plain text\n`;
    expect(await runCli(["copy", "-", "-"], { cwd: folder.path, stdin })).toMatchObject({ code: 0, stdout: stdin });
  });

  it("writes multi-line JSON as one line of a .jsonl file, without changing its values", async () => {
    folder.write("in.txt", '{\r\n  "n": 12345678901234567890,\n  "s": "a\\n  b"\n}\n;not\njson;1\n2;');
    const { stderr } = await copy("in.txt?format=raw&delimiter=;", "out.jsonl");
    expect(read("out.jsonl")).toBe('{"n": 12345678901234567890,"s": "a\\n  b"}\n');
    expect(stderr).toContain("would be read back as several records");
  });

  it("fails if the source does not exist", async () => {
    const { code, stderr } = await copy("ordres.csv", "orders.jsonl");
    expect(code).toBe(1);
    expect(stderr).toMatch(/ordres\.csv cannot be read: ENOENT/);
  });

  it("is rejected if its format is not supported", async () => {
    folder.write("orders.csv", CSV);
    const { code, stderr } = await copy("orders.csv", "orders.xlsx");
    expect(code).toBe(1);
    expect(stderr).toMatch(/orders\.xlsx.*"\.xlsx" is not supported[\s\S]*use a \.csv file/);
    expect(readdirSync(folder.path)).toEqual(["orders.csv"]);
  });

  it("may be a glob pattern or a directory, without the target", async () => {
    folder.write("exports/b.csv", "name,id\nGrace,2\n");
    writeFileSync(at("exports/a.csv.gz"), gzipSync('id,name\n1,"Ada, Countess"\n'));
    folder.write("exports/all.csv", "id,name\n0,Old\n");
    expect(await copy("exports/*.csv*", "exports/all.csv", "--append")).toMatchObject({ code: 0, stderr: "" });
    expect(read("exports/all.csv")).toBe(CSV.replace("\n", "\n0,Old\n"));
    const [packed, all] = await Promise.all([copy("exports/*.csv.gz", "-"), copy("exports/", "-")]);
    expect(packed.stdout).toBe('{"id":"1","name":"Ada, Countess"}\n');
    expect(all.stdout.match(/\d/g)).toEqual(["1", "0", "1", "2", "2"]);
  });

  it("converts a JSON array to CSV and back", async () => {
    folder.write("items.json", '[\n  {\n    "id": 1, "name": "Ada, Countess"\n  },\n  {"id": 2, "name": "Grace"}\n]');
    folder.write("none.json", "[]");
    expect(await copy("items.json", "items.csv")).toMatchObject({ code: 0, stderr: "" });
    expect(read("items.csv")).toBe(CSV);
    const [{ stdout }] = await Promise.all([
      copy("items.csv", "-?format=json_array", "--batch-size=1"),
      copy("items.csv", "back.json"),
      copy("none.json", "empty.json"),
    ]);
    const array = `[\n${JSONL.replace("\n", ",\n")}]\n`;
    expect([stdout, read("back.json"), read("empty.json")]).toEqual([array, array, "[\n]\n"]);
  });

  it("is followed with --follow", async () => {
    folder.write("app.log", "one\n");
    const running = startCli(["copy", "app.log", "-", "--follow"], { cwd: folder.path });
    await running.stdout(/one/);
    appendFileSync(at("app.log"), "two\n");
    await running.stdout(/two/);
    running.child.kill("SIGTERM");
    expect(await running.done).toMatchObject({ code: 0, stdout: "one\ntwo\n" });
  });

  it("keeps envelopes for dead letters, which are replayed through file:", async () => {
    folder.write("in.txt", "not json\n");
    await copy("in.txt?format=raw", "fanout:?to=out.csv|dlq?endpoint=dead.jsonl");
    expect(read("dead.jsonl")).toContain("mq_bridge.dlq.error");
    expect(await copy("dead.jsonl", "-")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("file:dead.jsonl"),
    });
    expect((await copy("file:dead.jsonl", "-", "--drain")).stdout).toBe("not json\n");
  });

  it("makes init write the formats and end the route at EOF", async () => {
    folder.write("orders.csv", CSV);
    await folder.mqb(["init", "--from", "orders.csv", "--to", "orders.jsonl", "--out", "mqb.yaml"]);
    expect((await folder.mqb(["run", "--no-metrics"])).code).toBe(0);
    expect(read("orders.jsonl")).toBe(JSONL);
  });
});

it("warns about a copy whose target is its source", async () => {
  const { stderr } = await copy("memory:rows", "memory:rows", "--drain");
  expect(stderr).toMatch(/warning: .*target.*which it also reads/);
});

describe("a target that has content", () => {
  const prepare = () => {
    folder.write("orders.csv", CSV);
    folder.write("out.jsonl", "old\n");
  };

  it("is rejected and left unchanged", async () => {
    prepare();
    const { code, stderr } = await copy("orders.csv", "out.jsonl");
    expect([code, read("out.jsonl")]).toEqual([1, "old\n"]);
    expect(stderr).toMatch(/--overwrite.*--append/);
  });

  it.each([[["out.jsonl", "--append"]], [["file:out.jsonl?format=raw"]]])("is appended to with %j", async (args) => {
    prepare();
    await copy("orders.csv", ...args);
    expect(read("out.jsonl")).toBe(`old\n${JSONL}`);
  });

  it("is replaced with --overwrite and keeps its permissions", async () => {
    prepare();
    chmodSync(at("out.jsonl"), 0o600);
    await copy("orders.csv", "out.jsonl", "--overwrite");
    expect([read("out.jsonl"), statSync(at("out.jsonl")).mode & 0o777]).toEqual([JSONL, 0o600]);
    expect(readdirSync(folder.path).sort()).toEqual(["orders.csv", "out.jsonl"]);
  });

  it.each(["missing.csv", "./out.jsonl", "orders.csv?compression=gzip"])(
    "survives --overwrite if the source is %s",
    async (source) => {
      prepare();
      expect((await copy(source, "out.jsonl", "--overwrite")).code).toBe(1);
      expect(read("out.jsonl")).toBe("old\n");
      expect(readdirSync(folder.path).sort()).toEqual(["orders.csv", "out.jsonl"]);
    },
  );
});
