// Syslog messages of RFC 5424 and RFC 3164, and the lines that rsyslog writes to files, which have no priority.
import type { Clock } from "@mqb/sdk";
import { fromText, InvalidLine, type LineFormat, Members, OTHER_LAYOUT, typedFields } from "../line-format.ts";
import type { ParseSettings } from "../options.ts";
import { SyslogTimes } from "./syslog-time.ts";

const STRING = { kind: "string" } as const;
const CODE = { kind: "integer", bits: 16 } as const;
const FIELDS = typedFields({
  time: { kind: "timestamp", precision: 6, utc: true },
  facility: CODE,
  severity: CODE,
  host: STRING,
  app: STRING,
  pid: { kind: "integer", bits: 64 },
  proc_id: STRING,
  msg_id: STRING,
  structured_data: { kind: "json" },
  message: STRING,
});

const MAX_PRIORITY = 191;
const ISO_TIME = String.raw`\d{4}-\d\d-\d\dT[^ ]{8,32}`;
const RFC_5424 = new RegExp(String.raw`^<(\d{1,3})>1 (-|${ISO_TIME}) ([^ ]+) ([^ ]+) ([^ ]+) ([^ ]+) `);
const RFC_3164 = new RegExp(
  String.raw`^(?:<(\d{1,3})> ?)?([A-Z][a-z]{2} [ \d]?\d \d\d:\d\d:\d\d(?:\.\d{1,6})?|${ISO_TIME}) (?=[^ ])`,
);
/** `app: `, `app[pid]: `, or `app[pid] `, which is how rsyslog writes a message that it received in RFC 5424. */
const TAG = /^([^ :[\]]+)(?::(?: |$)|\[([^ \]]+)\](?:: ?| |$))/;
const PID = /^(?:0|[1-9]\d{0,14})$/;

const ELEMENT_START = /\[([^ ="\]]+)/y;
const PARAMETER = / ([^ ="\]]+)="([^"\\]*(?:\\.[^"\\]*)*)"/sy;

/** The parts of a message as they were written. */
interface Parts {
  readonly priority: string | undefined;
  readonly time: string | undefined;
  readonly host: string | undefined;
  readonly app: string | undefined;
  readonly procId: string | undefined;
  readonly msgId?: string | undefined;
  /** As JSON. */
  readonly structuredData?: string | undefined;
  readonly message: string | undefined;
}

export function syslogFormat(settings: ParseSettings, clock: Clock): LineFormat {
  const times = new SyslogTimes(settings, clock);

  function parse(line: string): string {
    const parts = splitRfc5424(line) ?? splitRfc3164(line);
    if (!parts) throw new InvalidLine("does not start with a syslog header of RFC 3164 or RFC 5424", OTHER_LAYOUT);

    const { time = "-", host, app, procId = "-", msgId, structuredData = "null", message } = parts;
    const priority = parts.priority === undefined ? undefined : Number(parts.priority);
    if (priority !== undefined && priority > MAX_PRIORITY)
      throw new InvalidLine(`has a priority above ${MAX_PRIORITY}`, OTHER_LAYOUT);

    const [facility, severity] = priority === undefined ? [null, null] : [priority >> 3, priority & 7];
    const isPid = PID.test(procId);
    return (
      `{"time":${time === "-" ? null : `"${times.read(time)}"`},"facility":${facility},"severity":${severity},` +
      `"host":${quote(host)},"app":${quote(app)},"pid":${isPid ? procId : null},"proc_id":${isPid ? null : quote(procId)},` +
      `"msg_id":${quote(msgId)},"structured_data":${structuredData},"message":${JSON.stringify(message ?? null)}}`
    );
  }

  return { ...FIELDS, write: fromText(parse) };
}

function quote(value: string | undefined): string {
  return value === undefined || value === "-" ? "null" : JSON.stringify(value);
}

function splitRfc5424(line: string): Parts | undefined {
  const match = RFC_5424.exec(line);
  if (!match) return undefined;

  const [header, priority, time, host, app, procId, msgId] = match;
  const { json, end } = readStructuredData(line, header.length);
  if (end < line.length && line[end] !== " ") throw invalidStructuredData();

  // A byte order mark only declares the message as UTF-8.
  const message = end === line.length ? undefined : line.slice(end + 1).replace(/^\uFEFF/, "");
  return { priority, time, host, app, procId, msgId, structuredData: json, message };
}

/** Returns an object of parameters for each element's id, and the offset after the last element. */
function readStructuredData(line: string, start: number): { json: string | undefined; end: number } {
  if (line[start] === "-") return { json: undefined, end: start + 1 };

  const matchAt = (pattern: RegExp, offset: number): RegExpExecArray | null => {
    pattern.lastIndex = offset;
    return pattern.exec(line);
  };
  const elements = new Members();
  let at = start;
  do {
    const [opening, id] = matchAt(ELEMENT_START, at) ?? [];
    if (opening === undefined || id === undefined) throw invalidStructuredData();
    at += opening.length;

    const parameters = new Members();
    for (let match = matchAt(PARAMETER, at); match; match = matchAt(PARAMETER, at)) {
      const [text, name = "", value = ""] = match;
      // The RFC has three escapes, and keeps any other backslash.
      parameters.add(name, JSON.stringify(value.replace(/\\(["\\\]])/g, "$1")));
      at += text.length;
    }
    if (line[at++] !== "]") throw invalidStructuredData();
    elements.add(id, parameters.toJson());
  } while (line[at] === "[");

  return { json: elements.toJson(), end: at };
}

function invalidStructuredData(): InvalidLine {
  return new InvalidLine("has invalid structured data", 'after the message id, RFC 5424 needs - or [id name="value"]');
}

function splitRfc3164(line: string): Parts | undefined {
  const match = RFC_3164.exec(line);
  if (!match) return undefined;

  const [header, priority, time] = match;
  let rest = line.slice(header.length);
  let host: string | undefined;
  let tag = TAG.exec(rest);

  // A program that logs to the local socket omits the host, and starts with its tag.
  if (!tag) {
    const space = rest.indexOf(" ");
    host = space < 0 ? rest : rest.slice(0, space);
    rest = rest.slice(host.length + 1);
    tag = TAG.exec(rest);
  }
  return { priority, time, host, app: tag?.[1], procId: tag?.[2], message: rest.slice(tag?.[0].length ?? 0) };
}
