import { defineErrors, errorRow } from "@mqb/core/plugin";
import { isRecordError, MAX_JSON_DEPTH } from "@mqb/kernel";

/** A file path with an optional byte offset. */
interface FileLocation {
  readonly source: string;
  readonly offset?: number | undefined;
}

const at = (p: FileLocation): string => (p.offset === undefined ? p.source : `${p.source}, byte ${p.offset}`);

const ANY_PAYLOAD_HINT = "set format=normal on the target, which stores any payload, as file:saved.jsonl does";

const ENCODING_HINT = "set csv.encoding to the encoding in which the file was saved, or save it as UTF-8";
const ESCAPE_HINT = "set csv.escape=0x5c, which is the backslash";
/** By the likely cause of a ragged row. If already the first row does not fit, the header or the separator is wrong. */
const RAGGED_HINTS = {
  escape: `if a backslash escapes its quotes, ${ESCAPE_HINT}`,
  unnamed: "it has a value in a column without a name; name that column, or set csv.trim=false",
  layout: "check csv.separator, skip the lines above the header with csv.skip=N, or name every column with csv.columns",
  row: "correct the row, or read such rows with ?csv.on_ragged=warn, which drops extra fields",
};

/** Every error that the record formats report. */
export const formatErrors = defineErrors("MQB_FORMATS", {
  INVALID_UTF8: errorRow<FileLocation & { line: number | undefined }>({
    kind: "permanent",
    message: (p) => `${at(p)}${lineSuffix(p.line)}: the line is not valid UTF-8`,
    hint: ENCODING_HINT,
  }),
  WRONG_ENCODING: errorRow<{ source: string; encoding: string }>({
    kind: "permanent",
    message: (p) => `${p.source} is not valid ${p.encoding}`,
    hint: ENCODING_HINT,
  }),
  JSON_NOT_UTF8: errorRow<FileLocation>({
    kind: "permanent",
    message: (p) => `${p.source} is not UTF-8, which JSON requires: the record before byte ${p.offset} has other bytes`,
    hint: "save the file as UTF-8",
  }),
  UTF16: errorRow<{ source: string; csvEncoding: string | undefined }>({
    kind: "permanent",
    message: (p) => `${p.source} is UTF-16, not UTF-8`,
    hint: (p) => (p.csvEncoding ? `set csv.encoding=${p.csvEncoding} on the source` : "save the file as UTF-8"),
  }),
  NOT_JSON_LINES: errorRow<{ source: string; cause: "document" | "carriage_returns" }>({
    kind: "permanent",
    message: (p) =>
      `${p.source} is not JSON Lines: ${p.cause === "document" ? "it starts with an array or an object that spans several lines" : "its lines end with a carriage return only"}`,
    hint: "add ?format=json_array to the source, which reads an array or a sequence of objects",
  }),
  BACKSLASH_QUOTE: errorRow<FileLocation & { line: number | undefined }>({
    kind: "permanent",
    message: (p) => `${at(p)}${lineSuffix(p.line)}: a quoted field has a quote that a backslash escapes`,
    hint: ESCAPE_HINT,
  }),
  UNTERMINATED_QUOTE: errorRow<FileLocation & { line: number | undefined }>({
    kind: "permanent",
    message: (p) => `${at(p)}${lineSuffix(p.line)}: a quoted field begins here and is never closed`,
    hint: "check csv.quote, and the file's end",
  }),
  FIELD_TOO_LONG: errorRow<FileLocation & { line: number | undefined; limit: number; quoted: boolean }>({
    kind: "permanent",
    message: (p) =>
      `${at(p)}${lineSuffix(p.line)}: the ${p.quoted ? "quoted field that opens here" : "field that begins here"} is longer than ${p.limit} bytes`,
    hint: (p) =>
      p.quoted
        ? "is its closing quote missing? Otherwise raise csv.max_field_bytes"
        : "raise csv.max_field_bytes, or check csv.separator",
  }),
  RECORD_TOO_LONG: errorRow<FileLocation & { limit: number }>({
    kind: "permanent",
    message: (p) => `${at(p)}: the record that begins here is longer than ${p.limit} bytes`,
    hint: "if the delimiter is right, raise max_message_bytes",
  }),
  INVALID_JSON_ARRAY: errorRow<FileLocation & { reason: string }>({
    kind: "permanent",
    message: (p) => `${at(p)}: ${p.reason}`,
    hint: "correct the file, or read one payload per line with format: raw",
  }),
  ITEM_NOT_JSON: errorRow<Record<string, never>>({
    kind: "permanent",
    message: () => "the payload is not JSON, so it cannot be an item of a JSON array",
    hint: "to write payloads of any kind, set format=raw on the target",
  }),
  RAGGED_ROW: errorRow<
    FileLocation & { line: number | undefined; fields: number; columns: number; cause: keyof typeof RAGGED_HINTS }
  >({
    kind: "permanent",
    message: (p) => `${at(p)}${lineSuffix(p.line)}: the row has ${p.fields} fields, the header ${p.columns}`,
    hint: (p) => RAGGED_HINTS[p.cause] ?? RAGGED_HINTS.row,
  }),
  INVALID_CELL: errorRow<FileLocation & { column: string; reason: string; hint: string }>({
    kind: "permanent",
    message: (p) => `${p.source}, the row before byte ${p.offset}: the column "${p.column}" ${p.reason}`,
    hint: (p) => p.hint,
  }),
  UNKNOWN_COLUMN: errorRow<{ source: string; column: string; columns: readonly string[] }>({
    kind: "permanent",
    message: (p) => `csv.epoch or csv.text names "${p.column}", which is not a column of ${p.source}`,
    hint: (p) => `it has ${p.columns.join(", ")}`,
  }),
  ONE_COLUMN: errorRow<{ source: string; separator: string; skip: number | "N" }>({
    kind: "permanent",
    message: (p) => `${p.source}: the first line is one column, but later lines have the separator ${p.separator}`,
    hint: (p) =>
      `if the file has one column, set csv.separator=${p.separator === "comma" ? "semicolon" : "comma"}; if it starts with a title, set csv.skip=${p.skip}`,
  }),
  OTHER_SEPARATOR: errorRow<{ source: string; separator: string }>({
    kind: "permanent",
    message: (p) => `${p.source} would be read as one column, but its lines have the separator ${p.separator}`,
    hint: (p) => `set csv.separator=${p.separator}, or csv.header=true if it has one column`,
  }),
  TWO_SEPARATORS: errorRow<{ source: string; first: string; second: string }>({
    kind: "permanent",
    message: (p) => `${p.source}: the separator may be ${p.first} or ${p.second}, because both split the rows alike`,
    hint: (p) => `set csv.separator=${p.first} or csv.separator=${p.second}`,
  }),
  TITLE: errorRow<{ source: string; line: number; skip: number }>({
    kind: "permanent",
    message: (p) => `${p.source} seems to start with a title or an empty row, and to have its header in line ${p.line}`,
    hint: (p) => `set csv.skip=${p.skip}, or csv.header=true if the first line is the header`,
  }),
  LATER_HEADER: errorRow<{ source: string; line: number; skip: number }>({
    kind: "permanent",
    message: (p) => `${p.source}: line ${p.line} looks like the header, but the lines above it are more than a title`,
    hint: (p) => `skip them with csv.skip=${p.skip}, or set csv.header=true if the first line is the header`,
  }),
  UNNAMED_COLUMNS: errorRow<{ source: string; line: number; count: number }>({
    kind: "permanent",
    message: (p) =>
      `${p.source}: line ${p.line} does not look like the header, because ${p.count} columns have no name in it`,
    hint: "skip the lines above the header with csv.skip=N, or set csv.header=true if this is the header",
  }),
  NO_HEADER: errorRow<{ source: string; line: number; skip: number }>({
    kind: "permanent",
    message: (p) => `${p.source}: line ${p.line} looks like a record, not like a header`,
    hint: (p) =>
      p.skip > 0
        ? `set csv.skip=${p.skip}&csv.header=false if there is no header, or csv.skip=0&csv.header=true if the first line is one`
        : "set csv.header=false and name the columns with csv.columns, or set csv.header=true if it is the header",
  }),
  NOT_A_RECORD: errorRow<{ source: string; where: string; what: string; skip: number }>({
    kind: "permanent",
    message: (p) => `${p.source}: ${p.where} looks like a row of ${p.what}, not like a record`,
    hint: (p) =>
      `remove it from the file. To copy it as a record, or to leave it out with a filter, set csv.skip=${p.skip}`,
  }),
  BARE_CR: errorRow<FileLocation>({
    kind: "permanent",
    message: (p) => `${p.source}: the header ends with a carriage return that no line feed follows`,
    hint: 'set delimiter: "\\r", or delimiter=0x0d in a URI',
  }),
  COMPRESSED: errorRow<{ source: string; codec: string }>({
    kind: "config",
    message: (p) => `${p.source} contains ${p.codec} data, but no compression is set`,
    hint: (p) => `set compression: ${p.codec}`,
  }),
  SEALED: errorRow<{ source: string }>({
    kind: "config",
    message: (p) => `${p.source} looks encrypted, but no encryption is set`,
    hint: "set encryption with the key that it was written with",
  }),
  NO_ENCRYPTION: errorRow<Record<string, never>>({
    kind: "config",
    message: () => "encryption is set, but the encryption plugin is not installed",
    hint: "install @mqb/encryption",
  }),
  HEADER_UNREADABLE: errorRow<{ source: string; reason: string }>({
    kind: "connection",
    message: (p) => `the CSV header of ${p.source} cannot be read: ${p.reason}`,
    hint: "rows can be appended only to a file with a readable header",
  }),
  HEADER_DIFFERS: errorRow<{ source: string; found: readonly string[]; wanted: readonly string[] }>({
    kind: "config",
    message: (p) =>
      `csv.columns is [${p.wanted.join(", ")}], but ${p.source} already has the columns [${p.found.join(", ")}]`,
    hint: "write to another file, or use the file's columns",
  }),
  CSV_NOT_OBJECT: errorRow<{ what: string }>({
    kind: "permanent",
    message: (p) => `a CSV row needs a JSON object with at least one field; this payload is ${p.what}`,
  }),
  CSV_TOO_DEEP: errorRow<Record<string, never>>({
    kind: "permanent",
    message: () =>
      `the payload nests deeper than the limit of ${MAX_JSON_DEPTH} levels, or has a key of more than 4096 bytes (with its parents)`,
  }),
  CSV_NO_COLUMN: errorRow<{ keys: readonly string[]; columns: readonly string[] }>({
    kind: "permanent",
    message: (p) =>
      `none of the payload's keys (${listNames(p.keys)}) is a column (${listNames(p.columns)}): its row would be empty`,
    hint: "check the path, and that csv.separator matches the file's header",
  }),
  CSV_MISSING_KEYS: errorRow<{ supplied: number; columns: number }>({
    kind: "permanent",
    message: (p) => `the payload supplies ${p.supplied} of ${p.columns} columns (on_mismatch: fail)`,
  }),
  CSV_EXTRA_KEY: errorRow<{ key: string }>({
    kind: "permanent",
    message: (p) => `the payload has the key "${p.key}", which is not a column (on_mismatch: fail)`,
  }),
  CSV_NEW_COLUMN: errorRow<{ key: string; columns: readonly string[] }>({
    kind: "connection",
    message: (p) =>
      `the CSV target has no column for the field ${listNames([p.key])} (columns: ${listNames(p.columns)})`,
    hint: "list every field in csv.columns, and write a new file",
  }),
  CSV_ONLY_NULL: errorRow<{ column: string }>({
    kind: "permanent",
    message: (p) =>
      `the only column ${listNames([p.column])} has no value, and its row would be read back as an empty string`,
    hint: "choose a text for null, as in ?csv.null=NULL, and give the readers of the file the same option",
  }),
  CSV_SAME_COLUMN: errorRow<{ column: string }>({
    kind: "permanent",
    message: (p) => `two fields of the payload are flattened into the column ${listNames([p.column])}`,
    hint: "set csv.nested=json",
  }),
  CSV_COLUMN_NAME: errorRow<Record<string, never>>({
    kind: "config",
    message: () => "a name in csv.columns contains the separator, the delimiter or a line break, and csv.quote is none",
  }),
  CSV_NEEDS_QUOTE: errorRow<{ what: string }>({
    kind: "permanent",
    message: (p) =>
      `${p.what} contains the separator, the delimiter or a line break, or equals csv.null, and csv.quote is none`,
    hint: "set csv.quote, or another csv.separator",
  }),
  LONE_SURROGATE: errorRow<{ what: string }>({
    kind: "permanent",
    message: (p) => `${p.what} contains a lone surrogate, which cannot be encoded as UTF-8`,
  }),
  DELIMITER_IN_SYNTAX: errorRow<{ delimiter: string }>({
    kind: "permanent",
    message: (p) =>
      `the delimiter ${p.delimiter} occurs in the JSON syntax of this record, so the record could not be read back`,
    hint: "use a delimiter that is not part of JSON syntax, or format: raw",
  }),
  DELIMITER_IN_PAYLOAD: errorRow<{ delimiter: string }>({
    kind: "permanent",
    message: (p) => `the payload would be read back as several records, split at the delimiter ${p.delimiter}`,
    hint: ANY_PAYLOAD_HINT,
  }),
  NOT_A_LINE: errorRow<{ reason: string }>({
    kind: "permanent",
    message: (p) => `the payload ${p.reason}, so its line would not be read back as it is`,
    hint: ANY_PAYLOAD_HINT,
  }),
  POSITION_REPEATED: errorRow<Record<string, never>>({
    kind: "permanent",
    message: () => "another message has the same source position, so name_by: source_position cannot store both",
    hint: "set name_by: write_time",
  }),
  POSITION_MISSING: errorRow<Record<string, never>>({
    kind: "permanent",
    message: () => "the message carries no source position (mqb.src.*), which name_by: source_position needs",
  }),
});

/** Converts a kernel `RecordError` to a coded error. Other errors are returned unchanged. */
export function toFormatError(error: unknown, source: string): unknown {
  if (!isRecordError(error)) return error;
  const { offset, line, limit = 0, quoted } = error;
  switch (error.kind) {
    case "invalid_utf8":
      return formatErrors.INVALID_UTF8({ source, offset, line });
    case "backslash_quote":
      return formatErrors.BACKSLASH_QUOTE({ source, offset, line });
    case "unterminated_quote":
      return formatErrors.UNTERMINATED_QUOTE({ source, offset, line });
    case "field_too_long":
      return formatErrors.FIELD_TOO_LONG({ source, offset, line, limit, quoted });
    case "record_too_long":
      return formatErrors.RECORD_TOO_LONG({ source, offset, limit });
  }
}

/** The first few names. */
function listNames(names: readonly string[]): string {
  const shown = names.slice(0, 3).map((name) => JSON.stringify(name.length > 60 ? `${name.slice(0, 60)}…` : name));
  return names.length > 3 ? `${shown.join(", ")}, …` : shown.join(", ");
}

function lineSuffix(line: number | undefined): string {
  return line === undefined ? "" : ` (line ${line})`;
}
