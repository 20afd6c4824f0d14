import { isJsonObject, parseJsonIfValid, writeJson } from "@mqb/sdk/tables";
import { expect, it } from "vitest";
import { PlainFields } from "../src/plain.ts";
import { bytesOf } from "../src/resp.ts";

const NAMES = ['"a"', '"é"', '"\\u0062\\n"', '""', '"payload"', '"😀"'];
const VALUES = [
  ...[
    '""',
    '"text"',
    '"Zoë 😀"',
    '"a\\"b\\\\"',
    '"\\u00e9\\/"',
    '"\\ud83d\\ude00"',
    '"\\ud83d"',
    `"${"x".repeat(300)}"`,
  ],
  ...["null", "true", "-0.10e+2", "9007199254740993", "[]", "{ }", '[1, "\\u0041", {"k" : "\\ud83d"}]'],
  ...['{"k":["é\\n",null]}', '{"base64":"AP8="}'],
];

/** Builds the fields from a tree. */
function expectedFields(payload: Buffer): Buffer[] {
  const json = parseJsonIfValid(payload);
  if (!isJsonObject(json)) throw new Error("the payload is no object");
  const typed = [...json]
    .filter(([, value]) => typeof value !== "string" || !value.isWellFormed())
    .map(([name]) => name);
  const fields = [...json].flatMap(([name, value]) => [
    name,
    typed.includes(name) ? writeJson(value) : (value as string),
  ]);
  if (typed.length > 0 || json.has("payload")) fields.push("mqb.json_fields", JSON.stringify(typed));
  return fields.map((field) => Buffer.from(field));
}

function fieldsOf(plain: PlainFields, payload: string | Buffer, metadata: Record<string, string> = {}) {
  const fields = plain.of(Buffer.from(payload), new Map(Object.entries(metadata)));
  return typeof fields === "string" ? fields : fields.map(bytesOf);
}

it("stores each pair of members as their parsed values would be written", () => {
  const plain = new PlainFields(true, []);
  for (const [i, first] of VALUES.entries())
    for (const [j, second] of VALUES.entries()) {
      const [name, other, space] = [
        NAMES[i % NAMES.length],
        NAMES[(i + 1 + (j % 5)) % NAMES.length],
        " ".repeat(j % 2),
      ];
      const payload = `${space}{${name}:${space}${first},${space}${other}:${second}}`;
      expect(fieldsOf(plain, payload), payload).toEqual(expectedFields(Buffer.from(payload)));
    }
});

it.each([
  "",
  "text",
  "[1]",
  "{}",
  '{"a":1,"a":2}',
  '{"a":{"b":1,"b":2}}',
  '{"a":1}x',
  Buffer.from('{"a":"\xff"}', "latin1"),
])("gives a reason for the payload %j", (payload) =>
  expect(fieldsOf(new PlainFields(true, []), payload)).toMatch(/not a JSON object/),
);

it.each(["mqb.x", "mqb_message_id", "\\u006dqb.json_fields", "\\ud83d"])("gives a reason for the name %s", (name) => {
  expect(fieldsOf(new PlainFields(true, []), `{"a":1,"${name}":2}`)).toMatch(/reserved or invalid/);
});

it("throws for JSON that nests too deeply, and not for other text that starts like it", () => {
  const start = `{"a":${"[".repeat(600)}`;
  expect(() => fieldsOf(new PlainFields(true, []), `${start}${"]".repeat(600)}}`)).toThrow(/512/);
  expect(fieldsOf(new PlainFields(true, []), start)).toMatch(/not a JSON object/);
});

it("gives a header a field of its own only if no member has its name", () => {
  const fields = fieldsOf(new PlainFields(true, ["a", "b"]), '{"a":"b","n":1}', { a: "1", b: "2" }) as Buffer[];
  expect(fields.join(" ")).toBe('a b n 1 mqb.json_fields ["n"] b 2 mqb.packed_metadata [["a","1"]]');
});
