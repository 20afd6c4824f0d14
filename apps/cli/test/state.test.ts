import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const KEYS = "state/keys-0000000001.log";
const at = (name: string): string => join(folder.path, name);

const CONFIG = `routes:
  orders:
    exit_on_empty: true
    batch_size: 1
    input:
      middlewares: [{ deduplication: { store: "file:state", ttl_seconds: 3600, key: "\${message:payload}" } }]
      file: { path: in.txt, format: raw }
    output: { file: { path: out.txt, format: raw } }
`;

async function stored(): Promise<void> {
  folder.write("config.yml", CONFIG);
  folder.write("in.txt", "a\nb\nc\na\n");
  const { code, stderr } = await folder.mqb(["run", "--no-metrics"]);
  expect([code, readFileSync(at("out.txt"), "utf8")], stderr).toEqual([0, "a\nb\nc\n"]);
}

function corrupt(): void {
  const bytes = readFileSync(at(KEYS));
  bytes[64 + 40 + 20]! ^= 1;
  writeFileSync(at(KEYS), bytes);
}

describe("mqb state", () => {
  it("checks the state of a configuration or a directory", async () => {
    await stored();
    for (const args of [[], ["-c", "config.yml"], ["config.yml"], ["state"], ["state", "config.yml"]]) {
      const { code, stdout } = await folder.mqb(["state", "check", ...args]);
      expect([code, stdout]).toEqual([0, `${at("state")}: intact\n  3 keys in 1 file, 0 more expired\n`]);
    }
    const { stdout } = await folder.mqb(["state", "check", "--json"]);
    expect(JSON.parse(stdout)).toEqual([
      { path: at("state"), kind: "keys", state: "intact", details: ["3 keys in 1 file, 0 more expired"] },
    ]);
  });

  it("detects and repairs damage, and keeps the original", async () => {
    await stored();
    corrupt();
    const before = readFileSync(at(KEYS));
    const found = await folder.mqb(["state", "check"]);
    expect([found.code, found.stdout]).toEqual([
      1,
      expect.stringContaining("keys-0000000001.log: damaged from byte 104 to 144"),
    ]);
    const repair = await folder.mqb(["state", "repair", "--json"]);
    expect(repair.code).toBe(0);
    expect(JSON.parse(repair.stdout)).toEqual([
      {
        path: at("state"),
        kind: "keys",
        state: "repaired",
        details: [expect.stringContaining(`40 bytes could not be read; the original is ${at(KEYS)}.damaged`)],
      },
    ]);
    expect(readFileSync(`${at(KEYS)}.damaged`).equals(before)).toBe(true);
    expect((await folder.mqb(["state", "check"])).code).toBe(0);
    expect((await folder.mqb(["state", "repair"])).stdout).toBe(`${at("state")}: intact\n`);
    folder.write("in.txt", "a\nb\nc\n");
    await folder.mqb(["run", "--no-metrics"]);
    expect(readFileSync(at("out.txt"), "utf8")).toBe("a\nb\nc\nb\n");
  });

  it("reports an incomplete last write as harmless", async () => {
    await stored();
    const bytes = readFileSync(at(KEYS));
    writeFileSync(at(KEYS), bytes.subarray(0, bytes.length - 3));
    const { code, stdout } = await folder.mqb(["state", "check"]);
    expect([code, stdout]).toEqual([
      0,
      expect.stringMatching(/intact\n.*2 keys.*\n.*incomplete last write from byte 144 to 181/),
    ]);
  });

  it("recovers the complete entries of a truncated file", async () => {
    const entries = ['  "mqb_aggregate_r/a:1": "[1.0]"', '  "mqb_aggregate_r/a:\\"2\\",": "[2.0]"'];
    folder.write("states.json", `{\n${entries.join(",\n")},\n  "mqb_aggregate_r/a:3": "[3`);
    const { code, stdout } = await folder.mqb(["state", "repair", "states.json"]);
    expect([code, stdout]).toEqual([0, expect.stringContaining("recovered 2 entries")]);
    expect(readFileSync(at("states.json"), "utf8")).toBe(`{\n${entries.join(",\n")}\n}`);
    expect(existsSync(at("states.json.damaged"))).toBe(true);
    expect((await folder.mqb(["state", "check", "states.json"])).code).toBe(0);
  });

  it("checks a checkpoint file, and renames an unreadable one", async () => {
    folder.write("positions.json", '{\n  "orders:id": "int:3"\n}');
    expect((await folder.mqb(["state", "check", "positions.json"])).stdout).toContain("intact");
    folder.write("positions.json", "");
    expect(await folder.mqb(["state", "check", "positions.json"])).toMatchObject({ code: 1 });
    expect((await folder.mqb(["state", "repair", "positions.json"])).stderr).toContain("MQB_STORE_HEADER_LOST");
    folder.write("positions.json", "{");
    expect((await folder.mqb(["state", "repair", "positions.json"])).stdout).toContain("repaired");
    expect([existsSync(at("positions.json")), existsSync(at("positions.json.damaged"))]).toEqual([false, true]);
  });

  it.each([
    ["rows.csv", "a,b\n", "unrecognized data"],
    ["orders.jsonl", '{"id":1}\n{"id":2}\n', "JSON lines"],
    ["package.json", '{\n  "private": true\n}\n', "valid JSON of another shape"],
  ])("does not change %s, and describes its content", async (name, text, what) => {
    folder.write(name, text);
    const { code, stderr } = await folder.mqb(["state", "repair", name]);
    expect([code, stderr]).toEqual([2, expect.stringContaining(`not a checkpoint file, but contains ${what}`)]);
    expect([readFileSync(at(name), "utf8"), existsSync(at(`${name}.damaged`))]).toEqual([text, false]);
  });

  it.each(["file:state%.json", "file:state%25.json", "state%.json"])("finds the positions of %s", async (url) => {
    const input = `{ sequence: { endpoints: [{ memory: { topic: t } }], cursor_id: c, checkpoint_store: "${url}" } }`;
    folder.write("config.yml", `routes:\n  r:\n    input: ${input}\n    output: { "null": }\n`);
    folder.write("state%.json", '{\n  "a": "b"\n}');
    const check = await folder.mqb(["state", "check"]);
    expect([check.code, check.stdout], check.stderr).toEqual([0, expect.stringMatching(/state%\.json: intact\n/)]);
    folder.write("state%.json", '{\n  "a');
    const { stdout } = await folder.mqb(["state", "repair"]);
    expect([stdout, existsSync(at("state%.json.damaged"))]).toEqual([expect.stringContaining("repaired"), true]);
  });

  it("reports absent state, and does not modify an unrelated directory", async () => {
    folder.write("config.yml", CONFIG);
    expect((await folder.mqb(["state", "check"])).stdout).toBe(`${at("state")}: absent\n`);
    folder.write("state/notes.txt", "mine");
    for (const command of ["check", "repair"]) {
      const { code, stderr } = await folder.mqb(["state", command, "state"]);
      expect([code, stderr]).toEqual([1, expect.stringContaining("MQB_DEDUP_FOREIGN")]);
    }
    expect(readdirSync(at("state"))).toEqual(["notes.txt"]);
  });

  it("writes no keys in a dry run", async () => {
    folder.write("config.yml", CONFIG);
    folder.write("in.txt", "a\na\n");
    const { code, stdout } = await folder.mqb(["run", "--dry-run"]);
    expect([code, existsSync(at("state"))]).toEqual([0, false]);
    expect(stdout).toContain("deduplicated");
    await stored();
    const before = readFileSync(at(KEYS));
    folder.write("in.txt", "z\n");
    await folder.mqb(["run", "--dry-run"]);
    expect(readFileSync(at(KEYS)).equals(before)).toBe(true);
  });
});
