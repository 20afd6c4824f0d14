import { batchOf, Message } from "@mqb/core/plugin";
import { compileBatchFields, type JsonPath, spliceFields } from "@mqb/json";
import { GrowingBuffer } from "@mqb/sdk/unstable";
import { randomFrom, slabOf } from "@mqb/testkit";
import { expect, it } from "vitest";
import { Targets } from "../src/targets.ts";

const KEYS = ["a", "b", "c", "__proto__", 'q"', "ä"];
const WHITESPACE = ["", "", "", " ", "\n\t"];

function documents(next: () => number) {
  const pick = <T>(list: readonly T[]): T => list[Math.floor(next() * list.length)]!;
  const space = () => pick(WHITESPACE);
  const key = () => (next() < 0.1 ? '"\\u0061"' : JSON.stringify(pick(KEYS)));
  const value = (depth: number): string => {
    if (depth > 0 && next() < 0.5) return object(depth - 1);
    return pick(["1.0", "null", '"x}"', "[1, {}]", "true", '"\\\\\\""', "{}", "{ }", "-0", "[]"]);
  };
  const object = (depth: number): string => {
    const members = Array.from({ length: Math.floor(next() * 4) }, () => {
      return `${space()}${key()}${space()}:${space()}${value(depth)}${space()}`;
    });
    return `{${members.length > 0 ? members.join(",") : space()}}`;
  };
  const paths = (): JsonPath[] => {
    const found: JsonPath[] = [];
    for (let attempt = 0; attempt < 4; attempt++) {
      const path = Array.from({ length: 1 + Math.floor(next() * 3) }, () => pick(KEYS));
      const overlaps = found.some((one) => {
        const length = Math.min(one.length, path.length);
        return path.slice(0, length).every((step, i) => step === one[i]);
      });
      if (!overlaps) found.push(path);
    }
    return found;
  };
  return { object: () => `${space()}${object(3)}${space()}`, paths, pick };
}

it("responses are written as by a slow per-document reference", () => {
  const next = randomFrom(20_261_130);
  const { object, paths, pick } = documents(next);
  let written = 0;
  let rejected = 0;
  for (let round = 0; round < 200; round++) {
    const into = inOrder(paths());
    const payloads = Array.from({ length: 10 }, object);
    const list = payloads.map((payload) => new Message(payload));
    const targets = new Targets(into);
    const fields = compileBatchFields(targets.fields);
    fields.begin(round % 2 ? batchOf(list) : slabOf(list));
    const got: string[] = [];
    const expected: string[] = [];
    for (const [index, payload] of payloads.entries()) {
      expected.push(isWritable(payload, into) ? payload : `not writable: ${payload}`);
      got.push(targets.validate(fields, index) ? `not writable: ${payload}` : payload);
      if (targets.validate(fields, index)) {
        rejected++;
        continue;
      }
      const values = into.map(() => (next() < 0.2 ? undefined : Buffer.from(pick(["null", '{"new":[1.50]}', '"t"']))));
      const out = new GrowingBuffer();
      out.put(Buffer.from("before"));
      targets.write(fields, index, values, out);
      const edits = into.flatMap((path, i) => (values[i] ? [{ path, value: values[i] }] : []));
      got.push(out.written().toString());
      expected.push(`before${spliceFields(Buffer.from(payload), 0, Buffer.byteLength(payload), edits).toString()}`);
      written++;
    }
    expect(got, JSON.stringify(into)).toEqual(expected);
  }
  expect(written).toBeGreaterThan(500);
  expect(rejected).toBeGreaterThan(100);
});

/** New members are ordered by their first mention in the paths, grouped by prefix. */
function inOrder(paths: readonly JsonPath[], depth = 0): JsonPath[] {
  const keys = [...new Set(paths.map((path) => path[depth]))];
  return keys.flatMap((key) => {
    const group = paths.filter((path) => path[depth] === key);
    return group.length === 1 ? group : inOrder(group, depth + 1);
  });
}

/** The last of two duplicate keys wins, as in JSON.parse. */
function isWritable(payload: string, paths: readonly JsonPath[]): boolean {
  return paths.every((path) => {
    let at: unknown = JSON.parse(payload);
    for (const step of path.slice(0, -1)) {
      if (typeof at !== "object" || at === null || Array.isArray(at)) return false;
      if (!Object.hasOwn(at, step)) return true;
      at = (at as Readonly<Record<string, unknown>>)[step];
    }
    return typeof at === "object" && at !== null && !Array.isArray(at);
  });
}
