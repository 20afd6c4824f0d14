import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { gzipSync } from "node:zlib";
import { expect } from "vitest";
import { type Cases, envelopeLine, expectServing, folderWith, listen, post, refusal, run } from "./harness.ts";

const MEBIBYTE = 1024 ** 2;
export const EDIT = "out.jsonl|edit?set.seen=1";

/** An object with `depth` levels, including its own. */
export function nested(depth: number): string {
  return `{"id":1,"items":${"[".repeat(depth - 1)}${"]".repeat(depth - 1)}}`;
}

/** An object that counts as `count` values: three each for itself and its array, and one for each number. */
export function withValues(count: number): string {
  return `{"id":1,"items":[${"0,".repeat(count - 8)}0]}`;
}

function withBytes(length: number): string {
  return `{"text":"${"x".repeat(length - 11)}"}`;
}

function copy(line: string, ...args: string[]): Promise<string> {
  return refusal({ "in.jsonl": `${line}\n` }, "copy", "in.jsonl", ...args);
}

function check(configuration: string): Promise<string> {
  return refusal({ "mqb.yaml": configuration }, "check");
}

function decompress(payload: Buffer): Promise<string> {
  const source = "file:in.jsonl?format=normal|compression?algorithm=gzip";
  return refusal({ "in.jsonl": envelopeLine(payload) }, "copy", source, "null:", "--drain");
}

/** Posts a request that must be rejected with `status`, and then a valid one. */
async function rejectedPost(status: number, body: Uint8Array, headers = {}): Promise<string> {
  const { port } = await listen("http");
  const response = await post(port, body, headers);
  expect(response.status, response.text).toBe(status);
  await expectServing(port);
  return response.text;
}

/** A zstd frame without a content size, whose window is an eighth larger than `bytes`, a power of two. */
function zstdFrame(bytes: number): Buffer {
  const windowDescriptor = ((Math.log2(bytes) - 10) << 3) | 1;
  const lastRawBlock = [(3 << 3) | 1, 0, 0, ...Buffer.from("{}\n")];
  return Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0, windowDescriptor, ...lastRawBlock]);
}

/** Resolves with the code with which the server closes the connection after this message. */
function closeCode(port: number, message: Uint8Array<ArrayBuffer> | undefined): Promise<number> {
  const socket = new WebSocket(`ws://127.0.0.1:${port}`);
  socket.addEventListener("open", () => (message ? socket.send(message) : socket.close(1000)));
  return new Promise((resolve) => socket.addEventListener("close", ({ code }) => resolve(code)));
}

export const CASES: Cases = {
  "Depth of parsed JSON": (limit) => copy(nested(limit + 1), EDIT),
  "Depth of any JSON": (limit) => copy(nested(limit + 2), "null:", "--filter", "id == 1"),
  "Values of a parsed message": (limit) => copy(withValues(limit + 1), EDIT),
  "Size of parsed JSON": (limit) => copy(withBytes(limit + 1), EDIT),
  "Name of a CSV column": (limit) => copy(`{"${"k".repeat(limit + 1)}":1}`, "out.csv"),
  "Key of a window": (limit) => {
    const source = "in.jsonl|window?every=1m&key=text&fields.n=count";
    return refusal({ "in.jsonl": `{"text":"${"x".repeat(limit - 1)}"}\n` }, "copy", source, "null:");
  },
  "Parts of a message": (limit) => copy(`[${"0,".repeat(limit)}0]`, "null:|split"),
  "Copies of a parent": (limit) => {
    const line = JSON.stringify({ text: "x".repeat(MEBIBYTE), items: new Array(limit / MEBIBYTE).fill(0) });
    return copy(line, "null:|split?path=items&keep_parent=true");
  },
  "Decompressed payload": (limit) => decompress(gzipSync(Buffer.alloc(limit + 1), { level: 1 })),
  // Deflate compresses zeros about 1,030 times.
  "Expansion of a payload": () => decompress(gzipSync(Buffer.alloc(17 * MEBIBYTE))),
  "Steps of an expression": (limit) => {
    const line = JSON.stringify({ items: new Array(Math.sqrt(limit) + 1).fill(0) });
    return copy(line, "null:", "--filter", "all(items, all(items, # == 0))");
  },
  "Length of a fuzzy match": (limit) =>
    copy(`{"text":"${"x".repeat(limit + 1)}"}`, "null:", "--filter", "fuzzyMatch(text, 'x') > 0"),

  "Record of a file": (limit) => copy(withBytes(limit + 1), "null:"),
  "Field of a CSV file": (limit) =>
    refusal({ "in.csv": `id,text\n1,a\n2,${"x".repeat(limit + 1)}\n` }, "copy", "in.csv", "null:"),
  async "Header of a CSV file"(limit) {
    const header = `id,${"k".repeat(limit - 3)}\n`;
    const folder = folderWith({ "in.csv": `${header}1,a\n` });
    const resume = ["copy", "file:in.csv?format=csv&mode=group_subscribe&group_id=g", "null:", "--drain"];
    expect((await run(folder, ...resume)).code).toBe(0);
    appendFileSync(join(folder, "in.csv"), "2,b\n");
    expect(await refusal(folder, ...resume)).toContain("first MiB");

    return await refusal({ "in.jsonl": '{"id":1}\n', "out.csv": header }, "copy", "in.jsonl", "out.csv", "--append");
  },
  "Window of zstd": (limit) => refusal({ "in.jsonl.zst": zstdFrame(limit) }, "copy", "in.jsonl.zst", "null:"),

  async "Waiting messages"(limit) {
    const route = {
      from: "in.jsonl",
      to: "out.jsonl",
      retry: { after: ["1h"], store: "sqlite:retry.db?table=waiting" },
    };
    const folder = folderWith({ "mqb.yaml": JSON.stringify({ routes: { r: route } }), "in.jsonl": "" });
    await run(folder, "run", "--drain");

    const database = new DatabaseSync(join(folder, "retry.db"));
    database.exec(`WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < ${limit})
      INSERT INTO waiting (id, due_at, claimed_until, stored_at) SELECT n, ${Date.now() + 3_600_000}, 0, 0 FROM numbers`);
    database.close();
    appendFileSync(join(folder, "in.jsonl"), "{}\n");
    return await refusal(folder, "run", "--drain");
  },

  "HTTP request body": (limit) => rejectedPost(413, Buffer.alloc(0), { "content-length": limit + 1 }),
  "Expansion of an HTTP body": () =>
    rejectedPost(413, gzipSync(Buffer.alloc(17 * MEBIBYTE)), { "content-encoding": "gzip" }),
  "HTTP request headers": (limit) => rejectedPost(431, Buffer.from("{}"), { "x-long": "x".repeat(limit) }),
  async "WebSocket message"(limit) {
    const { port } = await listen("ws");
    const code = await closeCode(port, new Uint8Array(limit + 1));
    expect(await closeCode(port, undefined)).toBe(1000);
    return `closed with ${code}`;
  },

  "Characters of a configuration": (limit) => check("#".repeat(limit + 1)),
  "Values of a configuration": (limit) => check(`routes: [${"0,".repeat(limit)}0]`),
  "Depth of a configuration": (limit) => check(`routes: ${"[".repeat(limit + 1)}${"]".repeat(limit + 1)}`),
  "Secret file": (limit) =>
    refusal(
      { secret: "x".repeat(limit + 1), "in.jsonl": "{}\n" },
      "copy",
      "in.jsonl",
      "null:|edit?hash=a&hash_key=${file:secret}",
    ),
  "Depth of an expression": (limit) => copy("{}", "null:", "--filter", `${"(".repeat(limit)}true${")".repeat(limit)}`),
  "Operators in a row": (limit) => copy("{}", "null:", "--filter", `${"a or ".repeat(limit + 1)}a`),
};
