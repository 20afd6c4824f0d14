import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const write = (name: string, text: string): void => writeFileSync(join(folder.path, name), text);

/** Responds with the status that the path starts with. The tables call its address `API`. */
const server = createServer((request, response) => {
  request.resume();
  response.writeHead(Number(request.url?.slice(1, 4))).end();
});
let api = "";
const env = { MQB_PLUGIN_DIR: join(import.meta.dirname, "../../../plugins") };

beforeAll(async () => {
  await once(server.listen(0, "127.0.0.1"), "listening");
  api = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => void server.close());
beforeEach(() => {
  write("in.jsonl", '{"id":1,"name":"a"}\n');
  write("bad.jsonl", '{"id":1}\n{oops\n');
  write("throws.mjs", 'export default () => { throw new Error("boom"); };');
});

const STOPPED = "stopped at record 1 of in.jsonl";
const READ_AGAIN = "The message was not acknowledged, so the next run reads it again.";
const STARTS_OVER = "The source has no checkpoint, so the next run starts over.";
const SAVE = "to save such messages and continue";
const DEAD_LETTER = `${SAVE}, add \`dead_letter: rejected.jsonl\` to the route`;
const NO_USER_ID = 'needs the field "user_id" for its URL, but the message has none';
const HTTP_400 = "the message was rejected by API/400: POST returned HTTP 400";
const LOOKUP = "steps: [lookup: {from: 'API/200/${payload:user_id}', into: user}]";

describe("mqb run", () => {
  async function run(route: string) {
    write("mqb.yaml", `logger: json\nroutes: {enrich: {max_attempts: 1, ${route.replaceAll("API", api)}}}`);
    const { code, stderr } = await folder.mqb(["run", "--drain", "--no-metrics"], env);
    const lines = stderr.replaceAll(api, "API").trimEnd().split("\n");
    const entries = lines.filter((line) => line.startsWith("{")).map((line) => JSON.parse(line) as { level: string });
    return { code, error: entries.find(({ level }) => level === "error") };
  }

  it.each([
    [
      `from: in.jsonl, ${LOOKUP}, to: out.jsonl`,
      `${STOPPED}: step 1 (lookup) ${NO_USER_ID}.\n${READ_AGAIN}`,
      DEAD_LETTER,
    ],
    [
      "from: in.jsonl, to: 'API/200/${payload:user_id}'",
      `${STOPPED}: API/200/\${payload:user_id} ${NO_USER_ID}.\n${READ_AGAIN}`,
      DEAD_LETTER,
    ],
    [
      "from: in.jsonl, steps: [filter: id > 0, edit: {compute: {x: number(name)}}], to: out.jsonl",
      `${STOPPED}: step 2 (edit) failed: number: invalid number.\n${READ_AGAIN}`,
      DEAD_LETTER,
    ],
    [
      "from: in.jsonl, handler: ./throws.mjs, to: out.jsonl",
      `${STOPPED}: the handler failed: boom.\n${READ_AGAIN}`,
      DEAD_LETTER,
    ],
    ["from: in.jsonl, to: 'API/400'", `${STOPPED}: ${HTTP_400}.\n${READ_AGAIN}`, DEAD_LETTER],
    [
      "from: in.jsonl, to: 'API/404'",
      `${STOPPED}: a request to API/404 failed: POST returned HTTP 404.\n${READ_AGAIN}`,
      "check the URL and the method; a database or search index needs its own scheme, which `mqb list` shows",
    ],
    [
      "from: in.jsonl, to: 'API/401'",
      "failed: authentication failed for API/401: POST returned HTTP 401.\nThe undelivered messages were not acknowledged, so the next run reads them again.",
      "check the credentials",
    ],
    [
      "input: {file: {path: in.jsonl, format: raw}}, output: {http: {url: 'API/400'}}",
      `completed: dead-lettered 1 messages: record 1 of in.jsonl: ${HTTP_400}`,
      "for a drain to succeed despite such messages, set dead_letter or on_error: drop",
    ],
  ])("%s", async (route, message, hint) => {
    expect(await run(route)).toMatchObject({ code: 1, error: { message, hint, route: "enrich" } });
  });

  it("prints a failure once, and reads the message again after the hint was followed", async () => {
    const route = `from: in.jsonl, ${LOOKUP}, to: out.jsonl`;
    write("mqb.yaml", `routes: {enrich: {${route.replace("API", api)}}}`);
    const { stderr } = await folder.mqb(["run", "--drain", "--no-metrics"], env);
    expect(stderr.split(NO_USER_ID)).toHaveLength(2);

    expect(await run(`${route}, dead_letter: rejected.jsonl`)).toEqual({ code: 0, error: undefined });
    expect(readFileSync(join(folder.path, "rejected.jsonl"), "utf8")).toContain("user_id");
  });
});

describe("mqb copy", () => {
  const dropped = (rows: string) =>
    `error[MQB_HOST_COPY_DROPPED]: copy did not deliver every row it read (${rows} rows)`;
  const DLQ = "|dlq?endpoint=file:rejected.jsonl";
  const NOT_JSON = "the message was rejected by the edit step: it requires a valid JSON payload";

  async function copy(args: readonly string[]) {
    const { code, stderr } = await folder.mqb(["copy", ...args.map((arg) => arg.replace("API", api))], env);
    return { code, lines: stderr.replaceAll(api, "API").trimEnd().split("\n") };
  }

  it.each([
    {
      args: ["in.jsonl", "API/400"],
      lines: [`error: dropped record 1 of in.jsonl: ${HTTP_400}`, dropped("0 of 1")],
      hint: `${SAVE}, append '${DLQ}' to the target`,
      remedied: ["in.jsonl", `API/400${DLQ}`],
    },
    {
      args: ["in.jsonl", "API/400", "--on-error", "fail"],
      lines: [
        `error[MQB_HOST_COPY_STOPPED]: copy ${STOPPED}: ${HTTP_400}.`,
        "  It had copied 0 rows.",
        `  ${STARTS_OVER}`,
      ],
      hint: `${SAVE}, append '${DLQ}' to the target`,
      remedied: ["in.jsonl", `API/400${DLQ}`, "--on-error", "fail"],
    },
    {
      args: ["bad.jsonl", "null:|edit?remove=id"],
      lines: [expect.stringContaining(`error: dropped record 2 of bad.jsonl: ${NOT_JSON}`), dropped("1 of 2")],
      hint: `${SAVE}, append '${DLQ}' to the target`,
      remedied: ["bad.jsonl", `null:|edit?remove=id${DLQ}`],
    },
    {
      args: ["bad.jsonl|edit?remove=id", "null:"],
      lines: [expect.stringContaining(`error: dropped record 2 of bad.jsonl: ${NOT_JSON}`), dropped("1 of 2")],
      hint: "to skip such messages, pass --on-error drop",
      remedied: ["bad.jsonl|edit?remove=id", "null:", "--on-error", "drop"],
    },
    {
      args: ["bad.jsonl", "null:", "--filter", "id > 0"],
      lines: [
        expect.stringContaining('copy stopped at record 2 of bad.jsonl: --filter "id > 0" could not be evaluated'),
        "  It had copied 1 row.",
        `  ${STARTS_OVER}`,
      ],
      hint: "to skip such messages, pass --on-error drop",
      remedied: ["bad.jsonl", "null:", "--filter", "id > 0", "--on-error", "drop"],
    },
    {
      args: ["in.jsonl", "null:", "--fields", "id,note"],
      lines: [expect.stringMatching(/^error\[MQB_FIELD_UNKNOWN\]: .*"note"/)],
      hint: "if the name is right and only some messages have it, pass --allow-missing-fields",
      remedied: ["in.jsonl", "null:", "--fields", "id,note", "--allow-missing-fields"],
    },
  ])("$args", async ({ args, lines, hint, remedied }) => {
    expect(await copy(args)).toEqual({ code: 1, lines: [...lines, `  hint: ${hint}`] });
    expect(await copy(remedied)).toMatchObject({ code: 0 });
  });
});
