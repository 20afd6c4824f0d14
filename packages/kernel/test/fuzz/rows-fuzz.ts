import assert from "node:assert/strict";
import { JsonToCsv } from "../../src/json-to-csv.ts";
import { corrupt, jsonObject, jsonValue, orderedObject } from "./json-random.ts";
import type { Random } from "./random.ts";
import { type ReferenceRows, referenceRow } from "./rows-reference.ts";
import { ranges } from "./text-fuzz.ts";

export interface RowsCounts {
  inputs: number;
  rows: number;
  rejected: number;
}

const COLUMNS = [
  ["a"],
  ["a", "b", "c"],
  ["a.x", "o.x", "o.y", "id"],
  ["id", "o.x", "o.y", "o", "n.x", 'k"q', "é", ""],
  ["a.x", "a", "b.z.w", "c"],
];
const KEYS = ["a", "b", "c", "id", "o", "n", "a.x", "o.x", 'k"q', "é", "", "a key of more than sixteen bytes"];

/** Encodes random objects with both engines and compares rows and reasons with the reference. */
export function fuzzRows(random: Random, engines: readonly ("simd" | "js")[], counts: RowsCounts): void {
  const options: ReferenceRows = {
    columns: random.pick(COLUMNS),
    separator: random.pick([",", ",", ";", "\t"]),
    quote: random.pick(['"', '"', '"', '"', "'", "'", undefined]),
    delimiter: random.pick(["\n", "\n", "\r\n", "##", "|", "#a#"]),
    nullMarker: random.pick([undefined, ""]),
    nested: random.pick(["flatten", "json"]),
    mismatch: random.pick(["write", "write", "write", "reject"]),
  };
  const exact = random.chance(0.3);
  const objects = Array.from({ length: random.below(6) }, () => {
    if (random.chance(0.05)) return random.pick([jsonValue(random, 1), "", " ", "{", "{}", "{ }", '{"a":"\\ud800"}']);
    const text =
      exact && random.chance(0.6)
        ? orderedObject(random, options.columns)
        : jsonObject(random, exact ? options.columns : KEYS, 3);
    return random.chance(0.1)
      ? corrupt(random, text)
      : `${random.pick(["", "", " \n"])}${text}${random.pick(["", "", "\r\n"])}`;
  });
  const expected = objects.map((text) => referenceRow(text, options));
  for (const engine of engines) {
    const settings = {
      columns: options.columns,
      separator: options.separator.charCodeAt(0),
      quote: options.quote === undefined ? null : options.quote.charCodeAt(0),
      delimiter: Buffer.from(options.delimiter),
      ...(options.nullMarker === undefined ? {} : { nullMarker: options.nullMarker }),
      nested: options.nested,
      mismatch: options.mismatch,
      engine,
    };
    const encoder = new JsonToCsv(settings);
    const input = ranges(random, objects, -1);
    const actual = encoder.encode(input);
    const outcomes: ({ row: string } | { reason: string })[] = [];
    for (let i = 0, row = 0, rejected = 0; i < objects.length; i++) {
      const rejection = actual.rejected[rejected];
      if (rejection?.index === i) {
        // The first of two errors wins.
        const both = "reason" in expected[i]! && objects[i]!.includes("\\ud800");
        outcomes.push(both ? expected[i]! : { reason: rejection.reason });
        rejected++;
      } else {
        assert.equal(actual.records?.[row] ?? i, i);
        outcomes.push({ row: actual.bytes.toString("utf8", actual.starts[row], actual.ends[row]) });
        row++;
      }
    }
    try {
      assert.deepEqual(outcomes, expected);
    } catch (error) {
      throw new Error(`Differs from the reference: ${JSON.stringify({ engine, options, objects })}`, { cause: error });
    }
    const whole = expected.map((outcome) => ("row" in outcome ? outcome.row + options.delimiter : "")).join("");
    assert.equal(actual.bytes.toString(), whole);
    const bare = new JsonToCsv({ ...settings, positions: false }).encode(input);
    assert.deepEqual([bare.bytes, bare.count, bare.rejected], [actual.bytes, actual.count, actual.rejected]);
  }
  counts.inputs++;
  counts.rejected += expected.filter((outcome) => "reason" in outcome).length;
  counts.rows += expected.filter((outcome) => "row" in outcome).length;
}
