import type { Diagnostic, Side } from "@mqb/core/plugin";
import type { CsvDialect } from "@mqb/kernel";
import { CELL_OPTIONS, type CellOptions, dateFormatProblem } from "./cell-options.ts";
import { type CsvConfig, MAX_FIELD_BYTES } from "./config.ts";
import { parseDelimiter } from "./delimiter.ts";
import { encodingOf } from "./text.ts";

/** A validated `csv` block with character names resolved to bytes. */
export interface CsvSettings {
  readonly separator: number | "auto";
  /** Null disables quoting. */
  readonly quote: number | null;
  readonly escape: number | undefined;
  readonly header: boolean;
  /** If empty, the columns come from the header or the first record. */
  readonly columns: readonly string[];
  readonly nullMarker: string | undefined;
  readonly backslashNull: boolean;
  /** Lines before the header. */
  readonly skip: number | "auto" | undefined;
  readonly skipsEmptyRows: boolean;
  readonly trim: boolean;
  /** Whether the user has written these options, so that the file is not checked against them. */
  readonly isDeclared: { readonly separator: boolean; readonly header: boolean };
  /** `undefined` if cells stay as written. */
  readonly cells: CellOptions | undefined;
  /** The standard name, or `undefined` for UTF-8. */
  readonly encoding: string | undefined;
  readonly bom: boolean;
  readonly escapesFormulas: boolean;
  readonly nested: "flatten" | "json" | undefined;
  readonly onMismatch: "warn" | "fail" | undefined;
  readonly onRagged: "warn" | "fail";
  readonly maxFieldBytes: number;
}

const INVALID = "MQB_INVALID_CONFIG";
const NAMES: Readonly<Record<string, string>> = {
  tab: "\t",
  "\\t": "\t",
  space: " ",
  comma: ",",
  semicolon: ";",
  pipe: "|",
};

/** The value of `csv.separator` for a byte. */
export function separatorName(byte: number): string {
  const character = String.fromCharCode(byte);
  return Object.keys(NAMES).find((name) => NAMES[name] === character) ?? character;
}

/** Parses a character, a name, `0x..`, `\x..` or `\u00..`. Returns an error message if the value is invalid. */
function parseByte(text: string): number | string {
  const named = NAMES[text] ?? text;
  const hex = /^(?:0x|\\x|\\u00)([0-9a-f]{1,2})$/i.exec(named);
  if (!hex && named.length !== 1) return "is not one character, a name such as tab, or a hex byte such as 0x1f";
  const byte = hex ? Number.parseInt(hex[1]!, 16) : named.charCodeAt(0);
  if (byte > 127) return "is not ASCII";
  if (byte === 10 || byte === 13) return "is a line break";
  return byte;
}

/**
 * Resolves a `csv` block.
 * @throws RangeError if the block does not pass `checkCsv`.
 */
export function csvSettings(csv: CsvConfig | undefined): CsvSettings {
  const separator = csv?.separator ?? ",";
  const quote = csv?.quote ?? '"';
  return {
    separator: separator === "auto" ? "auto" : byteOf("csv.separator", separator),
    quote: quote === "none" ? null : byteOf("csv.quote", quote),
    escape: csv?.escape == null ? undefined : byteOf("csv.escape", csv.escape),
    header: csv?.header ?? true,
    columns: csv?.columns ?? [],
    nullMarker: csv?.null ?? undefined,
    backslashNull: csv?.backslash_null ?? false,
    skip: csv?.skip ?? undefined,
    skipsEmptyRows: csv?.empty_rows === "skip",
    trim: csv?.trim ?? false,
    // The extension `.tsv` implies `tab`.
    isDeclared: { separator: !["auto", "tab"].includes(csv?.separator ?? "auto"), header: csv?.header != null },
    cells: CELL_OPTIONS.some((name) => csv?.[name] != null) ? csv : undefined,
    encoding: otherEncoding(csv),
    bom: csv?.bom ?? false,
    escapesFormulas: csv?.escape_formulas ?? csv?.bom ?? false,
    nested: csv?.nested ?? undefined,
    onMismatch: csv?.on_mismatch ?? undefined,
    onRagged: csv?.on_ragged ?? "fail",
    maxFieldBytes: csv?.max_field_bytes ?? MAX_FIELD_BYTES,
  };
}

/** The standard name of `csv.encoding`, unless it is UTF-8. */
export function otherEncoding(csv: Pick<CsvConfig, "encoding"> | null | undefined): string | undefined {
  const encoding = csv?.encoding == null ? undefined : encodingOf(csv.encoding);
  return encoding === "utf-8" ? undefined : encoding;
}

/** Converts the settings to a kernel dialect. An `auto` separator must be resolved first. */
export function kernelDialect(settings: CsvSettings, delimiter: Uint8Array): CsvDialect {
  return {
    separator: settings.separator === "auto" ? 44 : settings.separator,
    quote: settings.quote,
    delimiter,
    ...(settings.escape === undefined ? {} : { escape: settings.escape }),
  };
}

/** Validates a `csv` block for one side. Paths are relative to the endpoint's configuration. */
export function checkCsv(csv: CsvConfig | undefined, delimiter: string | null | undefined, side: Side): Diagnostic[] {
  const block: Partial<CsvConfig> = csv ?? {};
  const diagnostics = checkCharacters(block, delimiter);
  const seen = new Set<string>();
  const duplicate = block.columns?.find((name) => seen.size === seen.add(name).size);
  if (duplicate !== undefined) diagnostics.push(invalid("columns", `csv.columns names "${duplicate}" twice`));
  return [...diagnostics, ...(side === "input" ? checkSource(block) : checkSink(block))];
}

/** Checks that the special characters are valid, and differ from each other and from the delimiter. */
function checkCharacters(csv: Partial<CsvConfig>, delimiter: string | null | undefined): Diagnostic[] {
  const diagnostics: Diagnostic[] = [];
  const report = (field: keyof CsvConfig, message: string): void => void diagnostics.push(invalid(field, message));
  const byte = (field: "separator" | "quote" | "escape", text: string, except?: string): number | undefined => {
    if (text === except) return undefined;
    const parsed = parseByte(text);
    if (typeof parsed === "number") return parsed;
    report(field, `csv.${field} ${JSON.stringify(text)} ${parsed}`);
    return undefined;
  };
  const separator = byte("separator", csv.separator ?? ",", "auto");
  const quote = byte("quote", csv.quote ?? '"', "none");
  const escaping = csv.escape == null ? undefined : byte("escape", csv.escape);
  if (separator !== undefined && separator === quote)
    report("separator", "csv.separator and csv.quote are the same character");
  if (escaping !== undefined && escaping === separator)
    report("escape", "csv.escape and csv.separator are the same character");
  if (escaping !== undefined && csv.quote === "none")
    report("escape", "csv.escape works inside quotes, but csv.quote is none");

  const bytes = parseDelimiter(delimiter);
  for (const [name, value] of Object.entries({ separator, quote, escape: escaping })) {
    if (value === undefined || !bytes?.includes(value)) continue;
    diagnostics.push({
      level: "error",
      path: ["delimiter"],
      code: INVALID,
      message: `delimiter ${JSON.stringify(delimiter)} contains the character of csv.${name}`,
      hint: "delimiter separates records; csv.separator separates fields",
    });
  }

  const reserved = [quote, ...(bytes ?? []), ...(csv.separator === "auto" ? Buffer.from(",;|") : [separator])];
  if (Buffer.from(csv.null ?? "").some((item) => reserved.includes(item)))
    report("null", "csv.null contains the separator, the quote or a byte of the delimiter");
  return diagnostics;
}

function* checkSource(csv: Partial<CsvConfig>): Generator<Diagnostic> {
  if (csv.on_mismatch === "warn") yield unused("on_mismatch", "sinks");
  if (csv.bom != null) yield unused("bom", "sinks");
  if (csv.escape_formulas != null) yield unused("escape_formulas", "sinks");
  if (csv.nested === "json") yield unused("nested", "sinks");
  if (csv.header === false && csv.columns == null)
    yield invalid(
      "columns",
      "csv.header is false, so a source needs csv.columns to name the fields",
      "csv.columns=[] numbers them",
    );
  if (csv.thousands != null && csv.thousands === csv.decimal)
    yield invalid("thousands", "csv.thousands and csv.decimal are the same character");
  const dateProblem = csv.date_format == null ? undefined : dateFormatProblem(csv.date_format);
  if (dateProblem !== undefined) {
    const hint = "write it as DD.MM.YYYY or MM/DD/YYYY; a time such as 14:30:00 or 2:30 PM may follow each date";
    yield invalid("date_format", `csv.date_format ${JSON.stringify(csv.date_format)} is invalid: ${dateProblem}`, hint);
  }
  if (csv.on_mismatch === "fail")
    yield invalid("on_mismatch", "csv.on_mismatch: fail is for a sink only", "a source has csv.on_ragged: fail");
}

function* checkSink(csv: Partial<CsvConfig>): Generator<Diagnostic> {
  if (csv.separator === "auto")
    yield invalid("separator", "csv.separator: auto is for sources only", "name the separator to write");
  for (const name of [...CELL_OPTIONS, "skip", "empty_rows", "trim"] as const)
    if (csv[name] != null) yield invalid(name, `csv.${name} is for sources only`);
  if (csv.escape != null) {
    const hint = "a sink doubles quotes, so its output can be read without csv.escape";
    yield invalid("escape", "csv.escape is for sources only", hint);
  }
  if (otherEncoding(csv) !== undefined)
    yield invalid(
      "encoding",
      "csv.encoding is for sources only",
      "a sink always writes UTF-8; for Excel, set csv.bom=true",
    );
  if (csv.on_ragged === "warn") yield unused("on_ragged", "sources");
  if (csv.max_field_bytes !== undefined && csv.max_field_bytes !== MAX_FIELD_BYTES)
    yield unused("max_field_bytes", "sources");
  if (csv.on_ragged === "fail")
    yield invalid("on_ragged", "csv.on_ragged is for sources only", "a sink has csv.on_mismatch: fail");
}

function invalid(field: keyof CsvConfig, message: string, hint?: string): Diagnostic {
  return { level: "error", path: ["csv", field], code: INVALID, message, ...(hint ? { hint } : {}) };
}

function unused(field: keyof CsvConfig, users: string): Diagnostic {
  const message = `csv.${field} has no effect here: it is for ${users} only`;
  return { level: "warning", path: ["csv", field], code: "MQB_CONFIG_NO_EFFECT", message };
}

function byteOf(field: string, text: string): number {
  const parsed = parseByte(text);
  if (typeof parsed === "string") throw new RangeError(`${field} ${JSON.stringify(text)} ${parsed}`);
  return parsed;
}
