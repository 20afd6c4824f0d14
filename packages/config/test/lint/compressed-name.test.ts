import { expect, it } from "vitest";
import { routeLines } from "./support.ts";

it.each([
  ["rows.jsonl.gz", "gzip"],
  ["rows.csv.zst", "zstd"],
  ["rows.lz4", "lz4"],
])("warns about an uncompressed file named %s on either side", (path, codec) => {
  const file = `{file: {path: ${path}}}`;
  const suffix = /\.\w+$/.exec(path)![0];
  const expected = (side: string, done: string) =>
    `warning MQB_LINT_COMPRESSED_NAME c:1:${side === "input" ? 20 : 41} r.${side}.file.path: "path" of "file" ends in ${suffix}, but the file is ${done}: a configuration does not infer compression from the file name; write compression: ${codec}, or compression: none if this is intended`;
  expect(routeLines(`input: ${file}`)).toEqual([expected("input", "read as it is, not decompressed")]);
  expect(routeLines(`input: {static: x}, output: ${file}`)).toEqual([expected("output", "written uncompressed")]);
});

it("checks dead letter files too", () => {
  const dlq = "{dlq: {endpoint: {file: {path: dead.gz}}}}";
  expect(routeLines(`input: {static: x}, output: {file: {path: out}, middlewares: [${dlq}]}`)).toEqual([
    expect.stringContaining("r.output.middlewares[0].dlq.endpoint.file.path"),
  ]);
});

it.each([
  "input: {file: {path: rows.gz, compression: gzip}}",
  "input: {file: {path: rows.gz, compression: none}}",
  "input: {file: {path: gz}}",
  "from: 'logs/*.gz', to: out.jsonl",
  "input: {file: {path: rows.gz.jsonl}}",
  "input: {static: x}, output: {file: {path: out.gz}, middlewares: [{compression: {algorithm: gzip}}]}",
])("does not warn about %s", (sides) => {
  expect(routeLines(sides).filter((line) => line.includes("COMPRESSED_NAME"))).toEqual([]);
});
