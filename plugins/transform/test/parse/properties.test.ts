import { batchOf, Message } from "@mqb/core/plugin";
import { integer, pick, type Random, randomFrom, slabOf } from "@mqb/testkit";
import { expect, it } from "vitest";
import { send } from "./support.ts";

const PIECES = [...'ab7 -="\\[]:ü€😀', "x22", "] ", " [", "u0041"];
const TIME = "[31/Jan/2026:12:00:00 +0000]";

const textOf = (random: Random): string =>
  `t${Array.from({ length: integer(random, 0, 12) }, () => pick(random, PIECES)).join("")}`;

function nginxEscape(text: string): string {
  const isPlain = (byte: number): boolean => byte < 0x7f && byte !== 0x22 && byte !== 0x5c;
  const escapeByte = (byte: number): string => `\\x${byte.toString(16).toUpperCase()}`;
  return Array.from(Buffer.from(text), (byte) => (isPlain(byte) ? String.fromCharCode(byte) : escapeByte(byte))).join(
    "",
  );
}

const apacheEscape = (text: string): string => text.replace(/["\\]/g, "\\$&");

const accessLog = (encode: (text: string) => string) => (a: string, b: string) => ({
  line: `::1 - ${encode(a)} ${TIME} "GET / HTTP/1.1" 200 1 "${encode(b)}" "${encode(a)}"`,
  fields: { user: a, referer: b, user_agent: a, status: 200 },
});

const WRITERS = [
  ["nginx", "combined", accessLog(nginxEscape)],
  ["Apache", "combined", accessLog(apacheEscape)],
  [
    "RFC 5424",
    "syslog",
    (a: string, b: string) => ({
      line: `<14>1 - h app 1 - [id a="${a.replace(/["\\\]]/g, "\\$&")}"] ${b}`,
      fields: { structured_data: { id: { a } }, message: b },
    }),
  ],
  [
    "logfmt",
    "logfmt",
    (a: string, b: string) => ({ line: `a=${JSON.stringify(a)} b=${JSON.stringify(b)}`, fields: { a, b } }),
  ],
] as const;

it.each(WRITERS)("reads back any text that %s writes", async (_, format, write) => {
  const random = randomFrom(1);
  const written = Array.from({ length: 300 }, () => write(textOf(random), textOf(random)));
  const { messages } = await send(format, slabOf(written.map(({ line }) => new Message(line))));

  expect(messages.map((message) => JSON.parse(message.text()))).toMatchObject(written.map(({ fields }) => fields));
});

it.each(WRITERS)("turns a damaged line of %s into a JSON object, or rejects it", async (_, format, write) => {
  const random = randomFrom(2);
  const lines = Array.from({ length: 300 }, () => {
    const { line } = write(textOf(random), "b");
    const at = integer(random, 0, line.length);
    return line.slice(0, at) + pick(random, [...PIECES, "\0", "\t"]) + line.slice(at + integer(random, 0, 2));
  });
  const { messages, errors } = await send(format, batchOf(lines.map((line) => new Message(line))));

  expect(messages.length + errors.length).toBe(lines.length);
  for (const message of messages) expect(JSON.parse(message.text())).toBeTypeOf("object");
  for (const error of errors) expect(error).toMatchObject({ code: "MQB_REJECTED" });
});

// With quadratic backtracking, each of these lines would take minutes, and so exceed the test's timeout.
it.each([
  ["combined", "h - ", ` ${TIME}`, ""],
  ["combined", "h - ", '\\" ', ""],
  ["combined", `h - - ${TIME} "`, '\\" 200 1 ', ""],
  ["combined", "", "a", ""],
  ["syslog", "<1>1 - ", "a", ""],
  ["syslog", "<1>1 - h a - - [id", ' a="\\]"', ""],
  ["logfmt", "", "a", ""],
  ["logfmt", "", " ", "a"],
  ["logfmt", 'a="', '\\" a=', ""],
] as const)("%s rejects a long line of %j, %j repeated and %j", async (format, start, piece, end) => {
  const line = start + piece.repeat(1_000_000 / piece.length) + end;
  const { errors } = await send(format, batchOf([new Message(line)]));
  expect(errors).toMatchObject([{ code: "MQB_REJECTED" }]);
});
