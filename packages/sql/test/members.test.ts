import { slabBatch } from "@mqb/sdk/unstable";
import { expect, it, vi } from "vitest";
import { Members } from "../src/sink/rows/members.ts";

const PAYLOADS = [
  '{"a":1,"b":"x"}',
  '{"a":[1,{"b":2}],"b": null}',
  ' {"a" : 1,"b":2} ',
  '{"a":1,"c":2}',
  '{"a":1}',
  '{"a":1,"b":2,"c":3}',
  "{}",
  "",
  '{"a":1,"b":2}x',
  '{"a":1,"b":2',
  '{"a":01,"b":2}',
  '{"a":,"b":2}',
  "[]",
];

function read(members: Members, text: string) {
  // The trailing bytes would complete a truncated object.
  const isObject = members.read(Buffer.from(`${text}}`), 0, text.length);
  return isObject && members.shape.names.map((name, i) => [name, text.slice(members.starts[i], members.ends[i])]);
}

it.each(PAYLOADS)("the members of an object do not depend on the previous input %s", (before) => {
  const members = new Members();
  for (const text of PAYLOADS) {
    read(members, before);
    expect(read(members, text), text).toEqual(read(new Members(), text));
  }
});

/** Objects that contain the members of `{"a":1,"b":"x"}`, but have another shape or spelling. */
const LOOKALIKES = [
  '{"":0,"a":1,"b":2}',
  '{"a":1,"":0,"b":2}',
  '{"a":1,"b":2,"":0}',
  '{"b":1,"a":2}',
  '{"a":1,"a":2,"b":3}',
  '{"a":1,"b":2,"a":3}',
  '{"a":1,"b":2,"b":3}',
  '{"\\u0061":1,"b":2}',
  '{"a":     1,     "b":2     }',
  '{"a":{"b":1},"b":{"a":2}}',
  '{"a":1,"a":2}',
];

function batchOf(payloads: readonly string[]) {
  let end = 0;
  const ends = Uint32Array.from(payloads, (text) => (end += text.length));
  const starts = ends.map((offset, i) => offset - payloads[i]!.length);
  return slabBatch({ bytes: Buffer.from(payloads.join("")), starts, ends });
}

it.each([...PAYLOADS, ...LOOKALIKES])("the members in a batch do not depend on the common shape %s", (common) => {
  const payloads = [...PAYLOADS, ...LOOKALIKES].flatMap((text) => [common, common, text]);
  const [batch, joined] = [batchOf(payloads), payloads.join("")];
  const members = new Members();
  for (const [index, text] of payloads.entries()) {
    const found =
      members.readMessage(batch, index) &&
      members.shape.names.map((name, i) => [name, joined.slice(members.starts[i], members.ends[i])]);
    expect(found, text).toEqual(read(new Members(), text));
  }
});

it.each(['{"a":1,"b":"x"}', '{ "a": 1, "b": "x" }'])(
  "only the first two of many messages like %s are walked",
  (text) => {
    const members = new Members();
    const walk = vi.spyOn(members, "read");
    for (const batch of [0, 1].map(() => batchOf(new Array<string>(100).fill(text)))) {
      for (let index = 0; index < batch.length; index++) expect(members.readMessage(batch, index)).toBe(true);
    }
    expect(walk).toHaveBeenCalledTimes(2);
  },
);
