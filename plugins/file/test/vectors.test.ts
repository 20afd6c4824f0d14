import { cp, readdir, readFile } from "node:fs/promises";
import { gunzipSync } from "node:zlib";
import { openDecompressor, sniffCodec } from "@mqb/codecs";
import { createBridge, createRegistry } from "@mqb/core";
import { TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import plugin from "../src/index.ts";

/** Recorded runs of mq-bridge: a configuration, its inputs, and the bytes that it wrote. */
const vectors = new URL("./vectors/", import.meta.url);

interface Vector {
  readonly outputs: Readonly<Record<string, { readonly compare: string; readonly expected?: string }>>;
  readonly exit_code: number;
  readonly note?: string;
}

/** Options that restore the output of mq-bridge where the default differs; see docs/compatibility.md. */
const CSV_SINK_OPTIONS: Readonly<Record<string, string>> = {
  "041-csv-out-basic": '"null": "null"',
  "043-csv-out-nested": '"null": "null"',
  "045-csv-out-mismatch-warn": "on_mismatch: warn",
  "053-csv-out-existing-header": "on_mismatch: warn",
  "058-csv-out-single-empty": '"null": "null"',
};

/** Runs in which mq-bridge changes or joins records, with what mqb does instead. */
const DIFFERENCES: Readonly<
  Record<string, { readonly exitCode: number; readonly file: string; readonly text: string }>
> = {
  "037-csv-in-invalid-utf8": { exitCode: 1, file: "out.jsonl", text: "" },
  "054-csv-out-existing-no-newline": { exitCode: 0, file: "out.csv", text: "a,b\n1,2\n" },
};

const names = (await readdir(vectors)).sort();

describe("recorded runs of mq-bridge", () => {
  it.each(names)("%s", async (name) => {
    await using dir = await TempDir.create();
    const source = new URL(`${name}/`, vectors);
    await cp(source, dir.path, { recursive: true });
    const vector = JSON.parse(await dir.read("vector.json")) as Vector;
    // mq-bridge ignores further fields of an envelope. mqb delivers such a record whole; see docs/compatibility.md.
    if (name.endsWith("-lenient"))
      await dir.write("input.jsonl", (await dir.read("input.jsonl")).replace(',"extra":5', ""));
    let document = (await dir.read("config.yaml")).replaceAll("${W}", dir.path);
    const options = CSV_SINK_OPTIONS[name];
    if (options) document = document.replace("format: csv", `format: csv, csv: { ${options} }`);
    const { routes } = parse(document) as { routes: Record<string, unknown> };

    const difference = DIFFERENCES[name];
    expect(await run(routes["r"], dir.path), "exit code").toBe(difference?.exitCode ?? vector.exit_code);
    if (difference) return expect(await dir.read(difference.file)).toBe(difference.text);

    for (const [output, { compare, expected }] of Object.entries(vector.outputs)) {
      const [received, want] = await Promise.all([readFile(dir.file(output)), readFile(new URL(expected!, source))]);
      if (compare === "exact") expect(received.toString("latin1"), output).toBe(want.toString("latin1"));
      else if (compare === "decompress") expect(await decompress(received), output).toBe(await decompress(want));
      else expect(lines(mask(received.toString())), output).toEqual(lines(want.toString()));
    }
  });
});

/** Returns the exit code that the CLI would report: 0 if every message was delivered. */
async function run(config: unknown, baseDir: string): Promise<number> {
  const bridge = createBridge({ registry: createRegistry([plugin]), baseDir });
  try {
    const route = bridge.route("r", config);
    await route.start();
    const result = await route.done;
    return result.outcome === "completed" && result.drops.length === 0 ? 0 : 1;
  } catch {
    return 1;
  }
}

async function decompress(bytes: Buffer): Promise<string> {
  const codec = sniffCodec(bytes)!;
  if (codec === "gzip") return gunzipSync(bytes).toString();
  const decompressor = await openDecompressor(codec, "expected");
  decompressor.push(bytes);
  return (await decompressor.pull())!.toString();
}

/** mq-bridge generates ids for records that have none. */
function mask(text: string): string {
  return text.replace(/"[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}"/g, '"<UUID7>"');
}

/** Sorts the metadata of each line, because mq-bridge writes it in random order. */
function lines(text: string): string[] {
  return text.split("\n").map((line) =>
    line.replace(/"metadata":(\{[^{}]*\})\}$/, (_, object: string) => {
      const sorted = Object.entries(JSON.parse(object) as Record<string, string>).sort(([a], [b]) => (a < b ? -1 : 1));
      return `"metadata":${JSON.stringify(Object.fromEntries(sorted))}}`;
    }),
  );
}
