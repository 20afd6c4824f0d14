import { isUtf8 } from "node:buffer";

/** The dialect and options of one fuzzed input, as characters. */
export interface ReferenceCsv {
  readonly separator: string;
  readonly quote: string | undefined;
  readonly escape: string | undefined;
  readonly delimiter: string;
  readonly nullMarker: string | undefined;
  readonly columns: readonly string[];
  readonly short: "empty" | "omit";
  readonly maxField: number;
  readonly maxRecord: number;
  readonly rules: {
    readonly skipLeadingSpaces: boolean;
    readonly trimTrailingSpaces: boolean;
    readonly trailingFields: number;
    readonly markEmptyRows: boolean;
    readonly rejectBackslashQuotes: boolean;
    readonly keepStrayQuotes: boolean;
    readonly acceptsAnyBytes: boolean;
  };
}

export interface ReferenceRecord {
  /** One character per byte. Empty for a marked row. */
  readonly json: string;
  /** Byte offsets of the record and of what follows its delimiter. */
  readonly start: number;
  readonly after: number;
  readonly cells: readonly { readonly value: string; readonly written: string }[];
  readonly isRagged: boolean;
  readonly raw: Buffer;
  /** LF bytes before the record, plus 1. */
  readonly line: number;
}

export interface ReferenceResult {
  /** The records before the first one with an error. */
  readonly records: readonly ReferenceRecord[];
  /** The errors of that record, as `kind offset`. Which of them a reader finds first depends on the chunk boundaries. */
  readonly errors: readonly string[];
}

/** A field's texts have one character per byte. */
interface Field {
  /** The offset after any skipped spaces. */
  readonly start: number;
  readonly end: number;
  readonly written: string;
  /** The unescaped text between the quotes, if the field has them. */
  readonly quoted: string | undefined;
  /** The text after the closing quote or of an unquoted field, trimmed if the rules say so. */
  readonly rest: string;
  /** The text from `start` to the end of `rest`. */
  readonly trimmed: string;
  readonly isOpen: boolean;
}

/** A slow reference implementation that shares no code with the kernel. */
export function referenceCsv(bytes: Buffer, options: ReferenceCsv): ReferenceResult {
  // One character per byte, so that positions are offsets.
  const text = bytes.toString("latin1");
  const records: ReferenceRecord[] = [];
  for (let start = 0; start < text.length; ) {
    const fields = fieldsAt(text, start, options);
    const { end } = fields.at(-1)!;
    const raw = bytes.subarray(start, end);
    const errors = errorsOf(raw, start, fields, options);
    if (errors.length > 0) return { records, errors };
    const cr = options.delimiter === "\n" && text[end] === "\r" ? 1 : 0;
    const after = Math.min(end + cr + options.delimiter.length, text.length);
    const line = text.slice(0, start).split("\n").length;
    const cells = fields.map(({ quoted = "", rest, written }) => ({
      value: utf8(quoted + rest),
      written: utf8(written),
    }));
    if (end > start) records.push({ ...convert(fields, options), start, after, cells, raw, line });
    start = after;
  }
  return { records, errors: [] };
}

function convert(fields: readonly Field[], options: ReferenceCsv): { json: string; isRagged: boolean } {
  const { columns, rules } = options;
  if (rules.markEmptyRows && fields.every((field) => /^ *$/.test(field.written))) return { json: "", isRagged: false };
  const texts = fields.map((field) =>
    rules.keepStrayQuotes && hasStrayText(field) ? field.trimmed : (field.quoted ?? "") + field.rest,
  );
  const members = columns.flatMap((name, index) => {
    if (index >= fields.length && options.short === "omit") return [];
    const isNull = index < fields.length && fields[index]!.trimmed === options.nullMarker;
    const key = Buffer.from(JSON.stringify(name)).toString("latin1");
    return [`${key}:${JSON.stringify(isNull ? null : (texts[index] ?? ""))}`];
  });
  const surplus = texts.slice(columns.length);
  const isLong = surplus.length > rules.trailingFields || surplus.some((text) => text !== "");
  return { json: `{${members.join(",")}}`, isRagged: isLong || fields.length < columns.length };
}

function errorsOf(raw: Buffer, start: number, fields: readonly Field[], options: ReferenceCsv): string[] {
  const errors: string[] = [];
  for (const field of fields) {
    if (field.end - field.start > options.maxField) errors.push(`field_too_long ${field.start}`);
    if (field.isOpen) errors.push(`unterminated_quote ${field.start}`);
    const followsBackslash = field.trimmed.endsWith(`\\${options.quote}${field.rest}`);
    if (options.rules.rejectBackslashQuotes && hasStrayText(field) && followsBackslash) {
      errors.push(`backslash_quote ${field.start}`);
    }
  }
  if (raw.length > options.maxRecord) errors.push(`record_too_long ${start}`);
  if (errors.length > 0 || options.rules.acceptsAnyBytes) return errors;
  let offset = start;
  for (const line of raw.toString("latin1").split("\n")) {
    if (!isUtf8(Buffer.from(line, "latin1"))) return [`invalid_utf8 ${offset}`];
    offset += line.length + 1;
  }
  return [];
}

function hasStrayText({ quoted, rest }: Field): boolean {
  return quoted !== undefined && /[^ ]/.test(rest);
}

function fieldsAt(text: string, start: number, options: ReferenceCsv): Field[] {
  const fields = [fieldAt(text, start, options)];
  while (text[fields.at(-1)!.end] === options.separator) fields.push(fieldAt(text, fields.at(-1)!.end + 1, options));
  return fields;
}

function fieldAt(text: string, from: number, options: ReferenceCsv): Field {
  const { separator, quote, escape: escapeChar, delimiter, rules } = options;
  const endsAt = (at: number): boolean =>
    at >= text.length ||
    text[at] === separator ||
    text.startsWith(delimiter, at) ||
    (delimiter === "\n" && text[at] === "\r" && (text[at + 1] ?? "\n") === "\n");
  let at = from;
  while (rules.skipLeadingSpaces && text[at] === " " && !endsAt(at)) at++;
  const start = at;
  let quoted: string | undefined;
  if (at < text.length && text[at] === quote) {
    quoted = "";
    for (at++; at < text.length && (text[at] !== quote || text[at + 1] === quote); at++) {
      if (text[at] === escapeChar || text[at] === quote) at++;
      quoted += text[at] ?? "";
    }
    at++;
  }
  const isOpen = at > text.length;
  const restStart = Math.min(at, text.length);
  let end = restStart;
  while (!endsAt(end)) end++;
  const untrimmed = text.slice(restStart, end);
  const rest = rules.trimTrailingSpaces && separator !== " " ? untrimmed.replace(/ +$/, "") : untrimmed;
  return {
    start,
    end,
    written: text.slice(from, end),
    quoted,
    rest,
    trimmed: text.slice(start, restStart) + rest,
    isOpen,
  };
}

function utf8(latin1: string): string {
  return Buffer.from(latin1, "latin1").toString();
}
