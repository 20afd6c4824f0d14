import { expect, it } from "vitest";
import { Members } from "../src/sink/members.ts";

const TEXTS = [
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

it.each(TEXTS)("the members of an object do not depend on the previous input %s", (before) => {
  const members = new Members();
  for (const text of TEXTS) {
    read(members, before);
    expect(read(members, text), text).toEqual(read(new Members(), text));
  }
});
