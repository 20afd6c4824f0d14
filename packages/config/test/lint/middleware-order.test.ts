import { describe, expect, it, vi } from "vitest";
import { routeLines } from "./support.ts";

// The plugin reads it when it checks the key.
vi.stubEnv("K", Buffer.alloc(32).toString("base64"));
const KEY = 'encryption: {key: "${env:K}"}';
const COUNTS = 'aggregate: {consistency: single_writer, key: "${payload:k}", into: s, fields: {n: count}}';
const output = (list: string) =>
  routeLines(`input: {memory: {topic: a}}, output: {memory: {topic: b}, middlewares: [${list}]}`);
const input = (list: string) =>
  routeLines(`input: {memory: {topic: a}, middlewares: [${list}]}, output: {memory: {topic: b}}`);

describe("the order of middlewares", () => {
  it.each([
    ["retry outside of the dead letters", output("{dlq: {endpoint: {file: {path: f}}}}, retry"), "warning", "dlq"],
    [
      "dlq inside a failing middleware",
      output("{dlq: {endpoint: {file: {path: f}}}}, {transform: {}}"),
      "warning",
      "dlq",
    ],
    ["one timeout for all attempts", output("retry, {timeout: {timeout_ms: 5}}"), "warning", "timeout"],
    ["pack before buffer", output("{buffer: {max_messages: 5, max_delay_ms: 5}}, pack"), "warning", "buffer"],
    ["compression before pack", output("pack, {compression: {algorithm: zstd}}"), "note", "compression"],
    ["encryption before compression", output(`{compression: {algorithm: zstd}}, {${KEY}}`), "note", "encryption"],
    [
      "duplicates that are counted",
      input(
        '{deduplication: {store: "memory:", ttl_seconds: 5}}, {aggregate: {consistency: single_writer, key: "${payload:k}", into: s, fields: {n: count}}}',
      ),
      "warning",
      "deduplication",
    ],
    ["JSON that is packed already", output("{transform: {}}, pack"), "warning", "transform"],
    ["JSON that is encrypted already", output(`{${COUNTS}}, {${KEY}}`), "warning", "aggregate"],
    ["JSON that is still packed", input("unpack, {transform: {}}"), "warning", "transform"],
    ["JSON that is still compressed", input(`{compression: {}}, {${COUNTS}}`), "warning", "aggregate"],
    ["a filter on encrypted payloads", input(`{${KEY}}, {filter: "a > 1"}`), "note", "filter"],
    ["a long-form filter on packed payloads", output('{filter: {expression: "a > 1"}}, pack'), "note", "filter"],
    [
      "a lookup on compressed payloads",
      output("{lookup: {from: {static: x}, into: y}}, {compression: {}}"),
      "note",
      "lookup",
    ],
    ["retries that are aggregated again", output(`{${COUNTS}}, retry`), "warning", "aggregate"],
  ])("is reported: %s", (_, lines, level, name) => {
    expect(lines).toEqual([
      expect.stringMatching(new RegExp(`^${level} MQB_(?:LINT_ORDER|STANDARD_DLQ_BEFORE_RETRY) .*${name}`)),
    ]);
  });

  it.each([
    ["dead letters last", output("{transform: {}}, retry, {dlq: {endpoint: {file: {path: f}}}}")],
    ["a timeout for each attempt", output("{timeout: {timeout_ms: 5}}, retry")],
    ["compression before encryption", output(`{${KEY}}, {compression: {algorithm: zstd}}`)],
    ["decryption before decompression", input(`{compression: {algorithm: zstd}}, {${KEY}}`)],
    ["pack before compression", output("{compression: {algorithm: zstd}}, pack")],
    ["aggregation before retries", output(`retry, {${COUNTS}}`)],
    [
      "JSON before it is packed, compressed and encrypted",
      output(`{${KEY}}, {compression: {}}, pack, {filter: "a > 1"}, {transform: {}}`),
    ],
    [
      "JSON that is decrypted, decompressed and unpacked",
      input(`{transform: {}}, {filter: "a > 1"}, unpack, {compression: {}}, {${KEY}}`),
    ],
    ["buffer before pack", output("pack, {buffer: {max_messages: 5, max_delay_ms: 5}}")],
  ])("is accepted: %s", (_, lines) => {
    expect(lines).toEqual([]);
  });

  it.each([
    [
      "a buffer",
      "{buffer: {max_messages: 5, max_delay_ms: 50}}, {timeout: {timeout_ms: 50}}",
      '"buffer" (max_delay_ms: 50)',
    ],
    [
      "several delays combined",
      "{delay: {delay_ms: 20}}, {buffer: {max_messages: 5, max_delay_ms: 40}}, {timeout: {timeout_ms: 50}}",
      '"delay" (delay_ms: 20) and "buffer" (max_delay_ms: 40)',
    ],
  ])("is reported if a timeout is exhausted by %s", (_, list, inside) => {
    expect(output(list)).toEqual([expect.stringMatching(/^warning MQB_LINT_TIMEOUT .*timeout_ms/)]);
    expect(output(list)[0]).toContain(inside);
  });

  it.each([
    ["a longer limit", "{buffer: {max_messages: 5, max_delay_ms: 49}}, {timeout: {timeout_ms: 50}}"],
    ["a timeout inside the buffer", "{timeout: {timeout_ms: 50}}, {buffer: {max_messages: 5, max_delay_ms: 500}}"],
    ["a buffer that adds no wait", "{buffer: {max_messages: 5, max_delay_ms: 0}}, {timeout: {timeout_ms: 1}}"],
  ])("is accepted with a timeout: %s", (_, list) => {
    expect(output(list)).toEqual([]);
  });

  it("suggests the correct position, also in a nested list", () => {
    const nested = "{memory: {topic: c}, middlewares: [retry, {timeout: {timeout_ms: 5}}]}";
    expect(output(`{dlq: {endpoint: ${nested}}}`)).toEqual([
      expect.stringMatching(
        /dlq\.endpoint\.middlewares\[1\]\.timeout: "timeout" handles messages before "retry": all attempts share one timeout; middlewares run from last to first: put "timeout" above "retry"$/,
      ),
    ]);
  });
});
