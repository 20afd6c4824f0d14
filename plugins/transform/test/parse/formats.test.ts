import { Message } from "@mqb/core/plugin";
import { slabOf } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { parsed, parsedText, send } from "./support.ts";

const { raw } = String;
const TIME = "[31/Jan/2026:00:55:36 +0100]";

describe("combined", () => {
  it("gives every field, with numbers, a UTC time and nulls", async () => {
    expect(await parsedText("combined", `::1 - - ${TIME} "GET /a?b=%20 HTTP/1.1" 502 157 "-" "curl/8"`)).toBe(
      '{"client":"::1","ident":null,"user":null,"time":"2026-01-30T23:55:36Z","method":"GET","path":"/a?b=%20","protocol":"HTTP/1.1","status":502,"bytes":157,"referer":null,"user_agent":"curl/8","malformed_request":null,"extra":null}',
    );
  });

  it("reads each time of a batch, whatever it shares with the previous one", async () => {
    const times = ["00:01 +0000", "00:59 +0000", "00:5x +0000", "00:60 +0000", "00:07 -0130", "01:07 -0130"];
    const lines = times.map((time) => new Message(`h - - [31/Jan/2026:10:${time}] "-" 200 0`));
    const { messages } = await send("combined", slabOf(lines));

    expect(messages.map((message) => JSON.parse(message.text()).time)).toEqual(
      ["10:00:01", "10:00:59", "11:30:07", "11:31:07"].map((clock) => `2026-01-31T${clock}Z`),
    );
  });

  const noRequest = { method: null, path: null, protocol: null };
  it.each([
    ["the common format", `h id anna ${TIME} "GET / HTTP/1.0" 304 -`, { ident: "id", user: "anna", bytes: null }],
    ["a user with spaces", `h - Ann [x] B ${TIME} "GET / HTTP/2.0" 200 0`, { user: "Ann [x] B", protocol: "HTTP/2.0" }],
    [
      "a user that imitates a time",
      `h - a [01/Jan/2001:00:00:00 +0000] ${TIME} "-" 400 0`,
      { time: "2026-01-30T23:55:36Z" },
    ],
    ["Apache's empty user", `h - "" ${TIME} "GET / HTTP/1.1" 401 1`, { user: "" }],
    ["an empty request", `h - - ${TIME} "" 400 0 "-" "-"`, { ...noRequest, malformed_request: null }],
    ["no request", `h - - ${TIME} "-" 408 - "-" "-"`, { ...noRequest, malformed_request: null }],
    [
      "a TLS handshake",
      raw`h - - ${TIME} "\x16\x03\x00\xFC" 400 0`,
      { ...noRequest, malformed_request: raw`\x16\x03\x00\xFC` },
    ],
    ["HTTP/0.9", `h - - ${TIME} "GET /old" 009 5`, { method: "GET", path: "/old", protocol: null, status: 9 }],
    [
      "nginx's escapes",
      raw`h - - ${TIME} "-" 200 0 "" "\x22\xC3\xBC\xFC\x5Cx41\xF0\x9F\x98\x80"`,
      { referer: "", user_agent: '"ü\\xFC\\x41😀' },
    ],
    ["Apache's escapes", raw`h - - ${TIME} "-" 200 0 "-" "\"\xc3\xbc\" \n \\"`, { user_agent: '"ü" \\n \\' }],
    ["a raw tab", `h - - ${TIME} "-" 200 0 "-" "a\tü"`, { user_agent: "a\tü" }],
    ["nginx's main format", `h - - ${TIME} "-" 200 0 "-" "a" "10.0.0.1, ::1"`, { extra: "10.0.0.1, ::1" }],
    ["main without a proxy", `h - - ${TIME} "-" 200 0 "-" "a" "-"`, { extra: null }],
    ["further fields", `h - - ${TIME} "-" 200 0 "-" "a" rt=0.1 up="b"`, { extra: 'rt=0.1 up="b"' }],
    ["CRLF", `h - - ${TIME} "-" 200 0 "-" "a"\r\n`, { user_agent: "a", extra: null }],
  ])("reads %s", async (_, line, fields) => {
    expect(await parsed("combined", line)).toMatchObject(fields);
  });

  it.each([
    ["prose", "2026/01/31 12:00:00 [error] 7#7: open() failed", "not in the combined"],
    ["a leading virtual host", `shop:80 10.0.0.1 - - ${TIME} "GET / HTTP/1.1" 200 0 "-" "a"`, "not in the combined"],
    ["a truncated line", `h - - ${TIME} "GET / HTTP/1.1" 200 0 "-" "Mozi`, "not in the combined"],
    ["a second that does not exist", 'h - - [31/Jan/2026:00:00:61 +0000] "-" 200 0', "invalid time"],
    ["30 February", 'h - - [30/Feb/2026:00:00:00 +0000] "-" 200 0', "invalid time"],
  ])("rejects %s", async (_, line, reason) => {
    expect(await parsedText("combined", line)).toContain(reason);
  });
});

describe("syslog", () => {
  const UTC = { format: "syslog", timezone: "UTC" } as const;

  it("gives every field of RFC 5424", async () => {
    const data = raw`[a@1 x="q\"\] \\ \n" x="2"][b]`;
    expect(await parsed(UTC, `<165>1 2026-08-24T05:14:15.000003-07:00 h app 87 ID4 ${data} \uFEFFhi\nthere`)).toEqual({
      time: "2026-08-24T12:14:15.000003Z",
      facility: 20,
      severity: 5,
      host: "h",
      app: "app",
      pid: 87,
      proc_id: null,
      msg_id: "ID4",
      structured_data: { "a@1": { x: ['q"] \\ \\n', "2"] }, b: {} },
      message: "hi\nthere",
    });
  });

  it.each([
    [
      "<0>1 - - - - - -",
      { time: null, facility: 0, host: null, app: null, pid: null, structured_data: null, message: null },
    ],
    ["<14>1 - h app web.1 - - -", { pid: null, proc_id: "web.1", message: "-" }],
    [
      "<34>Jun  1 22:14:15 h su: failed: x",
      { time: "2026-06-01T22:14:15Z", severity: 2, host: "h", app: "su", message: "failed: x" },
    ],
    ["<13>Jun 01 22:14:15 cron[7]: run", { host: null, app: "cron", pid: 7, message: "run" }],
    [
      "Jun 11 22:14:15 fe80::1 postfix/smtpd[12]: a",
      { facility: null, host: "fe80::1", app: "postfix/smtpd", pid: 12 },
    ],
    [
      "2026-01-31T13:55:36.123456+01:00 h kernel: [ 1.5] up",
      { time: "2026-01-31T12:55:36.123456Z", app: "kernel", message: "[ 1.5] up" },
    ],
    ["2026-01-31T13:55:36Z h app[5] forwarded", { app: "app", pid: 5, message: "forwarded" }],
    [
      "Jun 11 22:14:15 h last message repeated 2 times",
      { host: "h", app: null, message: "last message repeated 2 times" },
    ],
  ])("reads %s", async (line, fields) => {
    expect(await parsed(UTC, line)).toMatchObject(fields);
  });

  it.each([
    ["Dec 31 23:59:59", "2027-01-01T00:00:05Z", {}, "2026-12-31T23:59:59Z"],
    ["Jan  1 00:00:01", "2026-12-31T23:59:58Z", {}, "2027-01-01T00:00:01Z"],
    ["Jan  1 00:30:00", "2026-12-31T23:30:00Z", { timezone: "Europe/Berlin" }, "2026-12-31T23:30:00Z"],
    ["Jul  1 12:00:00", "2027-01-08T00:00:00Z", { timezone: "Europe/Berlin" }, "2026-07-01T10:00:00Z"],
    ["Feb 29 12:00:00", "2029-01-08T00:00:00Z", {}, "2028-02-29T12:00:00Z"],
    ["Mar  1 12:00:00.250", "2027-06-01T00:00:00Z", { year: 2019 }, "2019-03-01T12:00:00.250Z"],
  ])("completes %s at %s with %o", async (written, now, options, time) => {
    expect(await parsed({ ...UTC, ...options }, `${written} h a: b`, now)).toMatchObject({ time });
  });

  it("reads a local time in the machine's zone by default", async () => {
    const time = new Date(2026, 2, 1, 12).toISOString().replace(".000", "");
    expect(await parsed("syslog", "Mar  1 12:00:00 h a: b")).toMatchObject({ time });
  });

  it.each([
    ["hello world", "syslog header"],
    ["<192>Jun 11 22:14:15 h a: b", "priority above 191"],
    ["Jun 31 22:14:15 h a: b", "invalid time"],
    ['<14>1 - h a - - [id x="1" text', "invalid structured data"],
    ["<14>1 - h a - - text", "invalid structured data"],
  ])("rejects %s", async (line, reason) => {
    expect(await parsedText(UTC, line)).toContain(reason);
  });
});

describe("logfmt", () => {
  it.each([
    [
      'a=1 b=-0.250 c=true d=null e=- f= g="1" h=""',
      '{"a":1,"b":-0.250,"c":true,"d":null,"e":null,"f":"","g":"1","h":""}',
    ],
    [
      "a=007 b=12345678901234567890 c=12e45 d=+1 e=1.",
      '{"a":"007","b":"12345678901234567890","c":"12e45","d":"+1","e":"1."}',
    ],
    ["a=9007199254740991 b=9007199254740993", '{"a":9007199254740991,"b":"9007199254740993"}'],
    ["a=0.30000000000000004 b=0.12345678901234567890", '{"a":0.30000000000000004,"b":"0.12345678901234567890"}'],
    ["  url=/a?b=c\tt=2026-01-31T12:00:00Z ", '{"url":"/a?b=c","t":"2026-01-31T12:00:00Z"}'],
    ["a=1 __proto__=x a=two constructor=y", '{"a":[1,"two"],"__proto__":"x","constructor":"y"}'],
    [raw`m="\"a\"\n\u00fc\xc3\xbc\U0001F600\ud83d\ude00 \xfc C:\dir\\"`, raw`{"m":"\"a\"\nüü😀😀 \\xfc C:\\dir\\"}`],
    [raw`m="\ud83d"`, raw`{"m":"\\ud83d"}`],
  ])("reads %s", async (line, json) => {
    expect(await parsedText("logfmt", line)).toBe(json);
  });

  it.each(["plain prose", "retrying with timeout=5", "a=1 and more", 'a="open', 'a="b"c', "=1", '{"a":"b=c"}'])(
    "rejects %s",
    async (line) => expect(await parsedText("logfmt", line)).toContain("the line is not logfmt"),
  );
});

describe("json", () => {
  it("keeps every digit", async () => {
    expect(await parsedText("json", ' {"a":12345678901234567890.10}\r')).toBe('{"a":12345678901234567890.10}');
  });

  it.each([
    ["[1]", "not an object"],
    ["{", "cannot be read as JSON"],
    ['{"a":1,"a":2}', "cannot be read as JSON"],
  ])("rejects %s", async (line, reason) => expect(await parsedText("json", line)).toContain(reason));
});

describe("pattern", () => {
  const config = { pattern: raw`(?P<z>\d+) (\w+) (?<__proto__>\S+)(?: (?<a>.+))?` };

  it("gives the named groups in their order, as strings or null", async () => {
    expect(await parsedText(config, 'at 007 x "😀')).toBe('{"z":"007","__proto__":"\\"😀","a":null}');
  });

  it("rejects a line that does not match", async () => {
    expect(await parsedText(config, "secret")).toContain("the line does not match the pattern");
  });
});
