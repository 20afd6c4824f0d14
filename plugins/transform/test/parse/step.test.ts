import { batchOf, Message } from "@mqb/core/plugin";
import { CHANGE_METADATA, type TableDescription } from "@mqb/sdk/tables";
import { fakeContext, slabOf } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { ParseConfig } from "../../src/index.ts";
import { definition, parsed, parsedText, send, settingsOf } from "./support.ts";

const FIELD = { format: "logfmt", field: "m" } as const;

describe("a batch", () => {
  it.each([batchOf, slabOf])("keeps tombstones, filters blank lines and rejects single lines (%#)", async (create) => {
    const lines = ["a=1", "", " \r", "secret", Buffer.from("a=M\xfcller", "latin1"), "a=\uFFFD"];
    const { messages, errors } = await send("logfmt", create(lines.map((line) => new Message(line))));

    expect(messages.map((message) => message.text())).toEqual(['{"a":1}', "", '{"a":"\uFFFD"}']);
    expect(errors).toMatchObject([
      { kind: "permanent", message: expect.not.stringContaining("secret"), hint: expect.stringContaining("pattern") },
      { kind: "permanent", message: expect.stringContaining("the line is not UTF-8") },
    ]);
  });

  it("suggests field for a line that is wrapped in JSON", async () => {
    const { errors } = await send("combined", batchOf([new Message('{"log":"::1 - -"}')]));
    expect(errors).toMatchObject([{ hint: expect.stringContaining("field: log") }]);
  });
});

describe("field and prefix", () => {
  it.each([
    [FIELD, '{"id":1.10,"m":"a=1 m=x\\n","z":[]}', '{"id":1.10,"a":1,"m":"x","z":[]}'],
    [FIELD, '{"a":1,"m":"a=1"}', '{"a":1}'],
    [FIELD, '{"a":1,"m":null}', '{"a":1}'],
    [FIELD, '{"a":1,"m":"\\n"}', '{"a":1}'],
    [{ ...FIELD, prefix: "p_" }, '{"a":1,"m":"a=2"}', '{"a":1,"p_a":2}'],
    [{ format: "logfmt", prefix: "p_" }, "a=2", '{"p_a":2}'],
    [{ format: "json", field: "m" }, '{"m":"{\\n\\"a\\":12345678901234567890}"}', '{"a":12345678901234567890}'],
  ] as const)("%o turns %s into %s", async (config, payload, result) => {
    expect(await parsedText(config, payload)).toBe(result);
  });

  it.each([
    ['{"a":1,"m":"a=2"}', 'the field "m" gives "a", which the message already has'],
    ['{"a":1}', 'the field "m" is missing'],
    ['{"m":1}', 'the field "m" is not a string'],
    ['{"m":"prose"}', 'the field "m" is not logfmt'],
    ["a=1", "field requires a JSON object"],
  ])("rejects %s", async (payload, reason) => expect(await parsedText(FIELD, payload)).toContain(reason));

  it("parses the further fields of an access log in a second step", async () => {
    const row = await parsedText("combined", 'h - - [31/Jan/2026:00:00:00 +0000] "-" 200 0 "-" "-" rt=0.25');
    expect(await parsed({ format: "logfmt", field: "extra" }, row)).toMatchObject({ status: 200, rt: 0.25 });
  });

  it("passes a delete that has only its key, and removes the old row of an update", async () => {
    const { operation, oldRow, key } = CHANGE_METADATA;
    const event = (payload: string, metadata: Record<string, string>) =>
      new Message(payload, new Map(Object.entries({ [key]: '{"id":1}', ...metadata })));
    const { messages } = await send(
      FIELD,
      batchOf([
        event('{"id":1,"m":"a=2"}', { [operation]: "update", [oldRow]: '{"id":1,"m":"a=1"}' }),
        event('{"id":1}', { [operation]: "delete" }),
      ]),
    );

    expect(messages.map((message) => [message.text(), Object.fromEntries(message.metadata)])).toEqual([
      ['{"id":1,"a":2}', { [key]: '{"id":1}', [operation]: "update" }],
      ['{"id":1}', { [key]: '{"id":1}', [operation]: "delete" }],
    ]);
  });
});

describe("the description", () => {
  const column = (name: string) => ({ name, type: { kind: "string" }, nullable: false }) as const;
  const table: TableDescription = { columns: ["id", "m", "z"].map(column), primaryKey: ["id"] };
  const describeWith = async (config: ParseConfig) =>
    definition.describe!(table, await settingsOf(config), fakeContext());

  it.each([
    ["combined", 'h - - [31/Jan/2026:00:00:00 +0000] "-" 200 0'],
    ["syslog", "<0>1 - - - - - -"],
  ] as const)("of %s lists the fields of its lines", async (format, line) => {
    const names = (await describeWith(format))?.columns.map(({ name }) => name);
    expect(names).toEqual(Object.keys(Object(await parsed(format, line))));
  });

  it("keeps the other columns and the key around a field", async () => {
    expect(await describeWith({ pattern: "(?<a>.)", field: "m", prefix: "p_" })).toMatchObject({
      columns: [column("id"), column("z")],
      fields: ["id", "p_a", "z"],
      primaryKey: ["id"],
      isComplete: true,
    });
  });

  it("leaves the fields of logfmt to the rows", async () => {
    expect(await describeWith("logfmt")).toBeUndefined();
    expect(await describeWith(FIELD)).toMatchObject({ fields: undefined, partial: true });
  });
});

describe("the options", () => {
  it.each([
    [{}, "needs a format or a pattern"],
    [{ format: "json", pattern: "(?<a>.)" }, "mutually exclusive"],
    [{ pattern: "(?<a>." }, "the pattern is invalid: missing closing )"],
    [{ pattern: "(?<a>.)(?=b)" }, "the pattern is invalid"],
    [{ pattern: "(?<a>.)(?<a>.)" }, "the pattern is invalid"],
    [{ pattern: "(.)" }, "no named group"],
    [{ format: "syslog", timezone: "Mars/Base" }, "time zone is unknown"],
    [{ format: "combined", year: 2020 }, "only to the format syslog"],
  ] as const)("%o are invalid", async (config, message) => {
    const problems = definition.check!(await settingsOf(config), fakeContext() as never);
    expect(problems).toMatchObject([{ level: "error", message: expect.stringContaining(message) }]);
  });
});
