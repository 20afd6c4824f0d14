// The access log of nginx and Apache: the combined format, the common format that lacks its last two fields, and the
// formats that append to it.
import { JSON_ESCAPES } from "@mqb/kernel";
import type { GrowingBuffer } from "@mqb/sdk/unstable";
import { BYTE_ESCAPES, decodeByteEscapes } from "../escapes.ts";
import { InvalidLine, type LineFormat, OTHER_LAYOUT, typedFields } from "../line-format.ts";
import { CombinedTimes, TIME_LENGTH } from "./combined-time.ts";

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

const SPACE = 0x20;
const QUOTE = 0x22;
const HYPHEN = 0x2d;
const SLASH = 0x2f;
const ZERO = 0x30;
const BACKSLASH = 0x5c;
const UNDERSCORE = 0x5f;
/** More digits might not fit the column. */
const MAX_DIGITS = 18;
const PROTOCOLS = ["HTTP/1.1", "HTTP/2.0", "HTTP/3.0", "HTTP/1.0", "HTTP/0.9", "HTTP/2", "HTTP/3"];
const ESCAPE = new RegExp(String.raw`${BYTE_ESCAPES}|\\["\\]`, "gi");
const CONTROL = /\p{Cc}/u;

export function combinedFormat(): LineFormat {
  const scanner = new CombinedScanner();
  return { ...FIELDS, write: (bytes, start, end, out) => scanner.write(bytes, start, end, out) };
}

/** Reads a line from left to right, and copies its values as bytes. That is faster than a pattern and joined strings. */
class CombinedScanner {
  private readonly times = new CombinedTimes();
  private bytes: Buffer = Buffer.alloc(0);
  private at = 0;
  private end = 0;
  /** Whether the line so far has a backslash or a control character. Otherwise its values are valid in a JSON string. */
  private hasEscapes = false;

  write(bytes: Buffer, start: number, end: number, out: GrowingBuffer): void {
    this.bytes = bytes;
    this.at = start;
    this.end = end;
    this.hasEscapes = false;

    out.ascii('{"client":');
    this.writeWord(out);
    out.ascii(',"ident":');
    const hasIdent = !this.has("- ", this.at);
    this.writeWord(out);
    this.writeUserAndTime(hasIdent, out);

    const requestStart = this.at + 1;
    const requestEnd = this.skipQuoted();
    const isHttp = this.writeRequest(requestStart, requestEnd, out);
    out.ascii(',"status":');
    this.writeInteger(3, out);
    out.ascii(',"bytes":');
    this.writeInteger(MAX_DIGITS, out);

    if (this.at === end) {
      out.ascii(',"referer":null,"user_agent":null');
    } else {
      out.ascii(',"referer":');
      this.writeQuoted(out);
      out.ascii(',"user_agent":');
      this.writeQuoted(out);
    }

    out.ascii(',"malformed_request":');
    if (isHttp || requestStart === requestEnd) out.ascii("null");
    else this.writeValue(requestStart, requestEnd, out);
    out.ascii(',"extra":');
    this.writeExtra(out);
    out.ascii("}");
  }

  private writeWord(out: GrowingBuffer): void {
    const start = this.at;
    this.skipTo(SPACE);
    if (this.at === start) throw mismatch();
    this.writeValue(start, this.at, out);
    this.expect(SPACE);
  }

  /** A client chooses its user name, which may look like a time. So the time is found from the quote that follows it. */
  private writeUserAndTime(hasIdent: boolean, out: GrowingBuffer): void {
    // Apache writes `""` for an empty name.
    if (this.has('"" ', this.at)) this.at += 2;
    const start = this.at;
    this.skipTo(QUOTE);

    const time = this.at - "] ".length - TIME_LENGTH;
    const end = time - " [".length;
    if (end < start || !this.has(" [", end) || !this.has("] ", time + TIME_LENGTH)) throw mismatch();
    // A line with a further field at its start, such as a virtual host, would otherwise match with shifted fields.
    if (hasIdent && this.bytes.indexOf(SPACE, start) < end) throw mismatch();

    out.ascii(',"user":');
    this.writeValue(start, end, out);
    out.ascii(',"time":');
    this.times.write(this.bytes, time, out);
  }

  /** Writes the method, the path and the protocol. Returns false if they are null, because the request is not HTTP. */
  private writeRequest(start: number, end: number, out: GrowingBuffer): boolean {
    const { bytes } = this;
    let methodEnd = start;
    while (methodEnd < end && isInMethod(bytes[methodEnd] ?? 0)) methodEnd++;
    const path = methodEnd + 1;
    let pathEnd = path;
    while (pathEnd < end && bytes[pathEnd] !== SPACE) pathEnd++;

    // A request of HTTP/0.9 has no protocol.
    const isComplete = pathEnd === end ? bytes[path] === SLASH : this.isProtocol(pathEnd + 1, end);
    if (methodEnd === start || bytes[methodEnd] !== SPACE || pathEnd === path || !isComplete) {
      out.ascii(',"method":null,"path":null');
      out.ascii(',"protocol":null');
      return false;
    }

    out.ascii(',"method":');
    this.writeValue(start, methodEnd, out);
    out.ascii(',"path":');
    this.writeValue(path, pathEnd, out);
    out.ascii(',"protocol":');
    if (pathEnd === end) out.ascii("null");
    else this.writeValue(pathEnd + 1, end, out);
    return true;
  }

  private isProtocol(start: number, end: number): boolean {
    for (const protocol of PROTOCOLS) if (protocol.length === end - start && this.has(protocol, start)) return true;
    return false;
  }

  private writeInteger(maxDigits: number, out: GrowingBuffer): void {
    this.expect(SPACE);
    if (this.has("-", this.at)) {
      this.at++;
      out.ascii("null");
      return;
    }

    const { bytes } = this;
    let start = this.at;
    while (this.at < this.end && isDigit(bytes[this.at] ?? 0)) this.at++;
    if (this.at === start || this.at - start > maxDigits) throw mismatch();
    // nginx has statuses such as `000`, and JSON allows no leading zero.
    while (bytes[start] === ZERO && start < this.at - 1) start++;
    out.copy(bytes, start, this.at);
  }

  private writeQuoted(out: GrowingBuffer): void {
    this.expect(SPACE);
    const start = this.at + 1;
    this.writeValue(start, this.skipQuoted(), out);
  }

  /** One quoted value is read like the others. Anything else stays as it is, so that another step can parse it. */
  private writeExtra(out: GrowingBuffer): void {
    if (this.at < this.end) this.expect(SPACE);
    const { bytes, at: start, end } = this;
    if (start === end || (start + 1 === end && bytes[start] === HYPHEN)) {
      out.ascii("null");
      return;
    }

    this.at++;
    this.skipTo(QUOTE);
    if (bytes[start] === QUOTE && this.at === end - 1) this.writeValue(start + 1, end - 1, out);
    else out.text(JSON.stringify(bytes.toString("utf8", start, end)));
  }

  private writeValue(start: number, end: number, out: GrowingBuffer): void {
    const { bytes } = this;
    if (end === start + 1 && bytes[start] === HYPHEN) {
      out.ascii("null");
    } else if (this.hasEscapes) {
      out.text(JSON.stringify(bytes.toString("utf8", start, end).replace(ESCAPE, decodeEscape)));
    } else {
      out.byte(QUOTE);
      out.copy(bytes, start, end);
      out.byte(QUOTE);
    }
  }

  /** Moves past a quoted value, and returns the offset of its closing quote. */
  private skipQuoted(): number {
    this.expect(QUOTE);
    this.skipTo(QUOTE);
    this.expect(QUOTE);
    return this.at - 1;
  }

  /** Moves to the next `stop` or quote that is not escaped, or to the end of the line. */
  private skipTo(stop: number): void {
    const { bytes, end } = this;
    let { at } = this;
    for (; at < end; at++) {
      const byte = bytes[at] ?? 0;
      if (byte === stop) break;
      if (JSON_ESCAPES[byte] === 0) continue;
      if (byte === QUOTE) break;

      this.hasEscapes = true;
      if (byte === BACKSLASH && at + 1 < end) at++;
    }
    this.at = at;
  }

  private expect(byte: number): void {
    if (this.at >= this.end || this.bytes[this.at] !== byte) throw mismatch();
    this.at++;
  }

  /** Whether the line has this ASCII text at an offset. */
  private has(text: string, offset: number): boolean {
    if (offset + text.length > this.end) return false;
    for (let i = 0; i < text.length; i++) if (this.bytes[offset + i] !== text.charCodeAt(i)) return false;
    return true;
  }
}

function mismatch(): InvalidLine {
  return new InvalidLine("is not in the combined or common log format", OTHER_LAYOUT);
}

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= ZERO + 9;
}

/** Capital letters, and the separators of `M-SEARCH` and `RPC_CONNECT`. */
function isInMethod(byte: number): boolean {
  return (byte >= 0x41 && byte <= 0x5a) || byte === HYPHEN || byte === UNDERSCORE;
}

/** A control character keeps its escape: any client can send one, and PostgreSQL, for example, cannot store a NUL. */
function decodeEscape(escaped: string): string {
  if (escaped.length === 2) return escaped.slice(1);
  const character = decodeByteEscapes(escaped);
  return CONTROL.test(character) ? escaped : character;
}
