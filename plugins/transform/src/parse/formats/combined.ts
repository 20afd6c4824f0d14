// The access log of nginx and Apache: the combined format, the common format that lacks its last two fields, and the
// formats that append to it.
import { compileDateReader } from "@mqb/sdk/tables";
import { BYTE_ESCAPES, decodeByteEscapes } from "../escapes.ts";
import { InvalidLine, type LineFormat, OTHER_LAYOUT, typedFields } from "../line-format.ts";

const STRING = { kind: "string" } as const;
const FIELDS = typedFields({
  client: STRING,
  ident: STRING,
  user: STRING,
  time: { kind: "timestamp", precision: 0, utc: true },
  method: STRING,
  path: STRING,
  protocol: STRING,
  status: { kind: "integer", bits: 16 },
  bytes: { kind: "integer", bits: 64 },
  referer: STRING,
  user_agent: STRING,
  malformed_request: STRING,
  extra: STRING,
});

const QUOTED = String.raw`"([^"\\]*(?:\\.[^"\\]*)*)"`;
/**
 * A user name may have spaces, but only after the ident `-`. Otherwise a line with a further field at its start, such as a
 * virtual host, would match with shifted fields. The name cannot pass an unescaped quote, so the rest of the line is tried
 * only once, and matching takes linear time.
 */
const IDENT_AND_USER = String.raw`(?:- (""|(?:[^"\\]|\\.)*?)|(?!- )([^ "]+) ([^ "]+))`;
const LINE = new RegExp(
  String.raw`^([^ "]+) ${IDENT_AND_USER} \[([^\]"]{26})\] ${QUOTED} (\d{3}|-) (0|[1-9]\d{0,17}|-)(?: ${QUOTED} ${QUOTED}(?: (.*))?)?$`,
  "s",
);
const ONE_QUOTED = new RegExp(`^${QUOTED}$`, "s");
/** A request of HTTP/0.9 has no protocol. */
const REQUEST = /^([A-Z][A-Z_-]*) (?:([^ ]+) (HTTP\/\d(?:\.\d)?)|(\/[^ ]*))$/;
const ESCAPE = new RegExp(String.raw`${BYTE_ESCAPES}|\\["\\]`, "gi");
const CONTROL = /\p{Cc}/u;
const NEEDS_ESCAPING = /[\\\x00-\x1f]/;

type Quote = (value: string | undefined) => string;

export function combinedFormat(): LineFormat {
  const readTime = createTimeReader();

  function parse(line: string): string {
    const match = LINE.exec(line);
    if (!match) throw new InvalidLine("is not in the combined or common log format", OTHER_LAYOUT);

    const [, client, user, ident, identUser, time = "", request = "", status, bytes, referer, agent, extra] = match;
    const [, method, path, protocol, simplePath] = REQUEST.exec(request) ?? [];
    const malformed = method === undefined && request !== "" ? request : undefined;
    // Apache writes `""` for an empty user name.
    const name = user === '""' ? "" : (user ?? identUser);
    const quote = NEEDS_ESCAPING.test(line) ? quoteEscaped : quotePlain;

    return (
      `{"client":${quote(client)},"ident":${quote(ident)},"user":${quote(name)},"time":"${readTime(time)}",` +
      `"method":${quote(method)},"path":${quote(path ?? simplePath)},"protocol":${quote(protocol)},` +
      `"status":${status === "-" ? null : Number(status)},"bytes":${bytes === "-" ? null : bytes},` +
      `"referer":${quote(referer)},"user_agent":${quote(agent)},` +
      `"malformed_request":${quote(malformed)},"extra":${extra ? quoteExtra(extra) : null}}`
    );
  }

  return { ...FIELDS, parse };
}

/** Converts `10/Oct/2026:13:55:36 +0200` to UTC. Consecutive lines mostly share their second, so the last result is cached. */
function createTimeReader(): (text: string) => string {
  const reader = compileDateReader("%d/%b/%Y:%T %z");
  let lastText = "";
  let lastTime = "";

  return (text) => {
    if (text === lastText) return lastTime;

    const time = reader.read(text);
    if (!time) throw new InvalidLine("has an invalid time", "the time must be like [31/Jan/2026:13:55:36 +0100]");
    lastText = text;
    lastTime = time.toUtc().toString();
    return lastTime;
  };
}

/** For a line without backslashes and control characters, whose values therefore have no quotes either. */
const quotePlain: Quote = (value) => (value === undefined || value === "-" ? "null" : `"${value}"`);

const quoteEscaped: Quote = (value) =>
  value === undefined || value === "-" ? "null" : JSON.stringify(value.replace(ESCAPE, decodeEscape));

/** One quoted value is read like the others. Anything else stays as it is, so that another step can parse it. */
function quoteExtra(extra: string): string {
  const value = ONE_QUOTED.exec(extra)?.[1];
  return value !== undefined || extra === "-" ? quoteEscaped(value) : JSON.stringify(extra);
}

/** A control character keeps its escape: any client can send one, and PostgreSQL, for example, cannot store a NUL. */
function decodeEscape(escaped: string): string {
  if (escaped.length === 2) return escaped.slice(1);
  const character = decodeByteEscapes(escaped);
  return CONTROL.test(character) ? escaped : character;
}
