import type { Arena } from "./arena.ts";
import { CFG, NO_MARKER, NULL_MARKER } from "./layout.ts";

/** The syntax of a CSV file. Bytes are given as numbers. */
export interface CsvDialect {
  /** Separator byte; default 44 (`,`). Not LF, CR, a byte above 127 or the quote. */
  readonly separator?: number;
  /** Quote byte; default 34 (`"`); `null` disables quoting. Recognized only at the start of a field. */
  readonly quote?: number | null;
  /** Escapes the next byte inside quotes (`\"`, `\\`). Default: none. Doubled quotes are always recognized. */
  readonly escape?: number;
  /**
   * The record delimiter, 1 to 16 bytes. Default: LF with an optional CR. With any other value, LF and CR are ordinary
   * bytes.
   */
  readonly delimiter?: Uint8Array;
  /**
   * The unquoted field that represents JSON `null`: at most 16 bytes that need no quoting. A string with the same text is
   * quoted. Without a marker, every field is read as a string and `null` is written literally.
   */
  readonly nullMarker?: string;
  /** An unquoted `\N` is read as `null` too, and a string with that text is quoted. */
  readonly backslashNull?: boolean;
  /**
   * Readers skip spaces at the start of a field, also before its opening quote, and then compare the null marker.
   * Ignored if the separator or the quote is a space.
   */
  readonly skipLeadingSpaces?: boolean;
  /** Readers drop unquoted spaces at the end of a field in the same way. */
  readonly trimTrailingSpaces?: boolean;
}

/** A validated dialect with defaults applied. */
export interface ResolvedDialect {
  readonly separator: number;
  /** 256 when there is none, so that no byte equals it. */
  readonly quote: number;
  /** 256 when there is none. */
  readonly escape: number;
  readonly delimiter: Buffer;
  /** The delimiter is LF: CR before it is dropped. */
  readonly lines: boolean;
  readonly nullMarker: Buffer | undefined;
  readonly backslashNull: boolean;
  readonly skipLeadingSpaces: boolean;
  readonly trimTrailingSpaces: boolean;
}

export const NO_BYTE = 256;
const LF = 10;
const CR = 13;
const SPACE = 32;
const MAX_DELIMITER = 16;

/**
 * Applies the defaults.
 * @throws RangeError if the dialect is invalid.
 */
export function resolveDialect(dialect: CsvDialect): ResolvedDialect {
  const separator = asciiByte("separator", dialect.separator ?? 44);
  const quote = dialect.quote === null ? NO_BYTE : asciiByte("quote", dialect.quote ?? 34);
  const escapeByte = dialect.escape === undefined ? NO_BYTE : asciiByte("escape", dialect.escape);
  const delimiter = Buffer.from(dialect.delimiter ?? [LF]);
  if (separator === quote) throw new RangeError("separator and quote are the same byte");
  if (separator === escapeByte) throw new RangeError("separator and escape are the same byte");
  if (escapeByte !== NO_BYTE && quote === NO_BYTE) throw new RangeError("escape needs a quote");
  if (delimiter.length === 0 || delimiter.length > MAX_DELIMITER)
    throw new RangeError("delimiter must have 1 to 16 bytes");
  for (const byte of [separator, quote, escapeByte]) {
    if (delimiter.includes(byte) && byte !== NO_BYTE)
      throw new RangeError("delimiter contains the separator, the quote or the escape byte");
  }
  // An escape equal to the quote is the ordinary doubling.
  const distinctEscape = escapeByte === quote ? NO_BYTE : escapeByte;
  const nullMarker = dialect.nullMarker === undefined ? undefined : Buffer.from(dialect.nullMarker);
  if (nullMarker && nullMarker.length > MAX_DELIMITER) throw new RangeError("nullMarker must have at most 16 bytes");
  const lines = delimiter.length === 1 && delimiter[0] === LF;
  const isSpaceSyntax = separator === SPACE || quote === SPACE;
  return {
    separator,
    quote,
    escape: distinctEscape,
    delimiter,
    lines,
    nullMarker,
    backslashNull: dialect.backslashNull === true,
    skipLeadingSpaces: dialect.skipLeadingSpaces === true && !isSpaceSyntax,
    trimTrailingSpaces: dialect.trimTrailingSpaces === true && !isSpaceSyntax,
  };
}

/** Writes a dialect's null marker into an arena. */
export function configureNullMarker({ memory, words }: Arena, { nullMarker, backslashNull }: ResolvedDialect): void {
  words[CFG.backslashNull] = Number(backslashNull);
  words[CFG.nullLength] = nullMarker?.length ?? NO_MARKER;
  nullMarker?.copy(memory, NULL_MARKER);
}

function asciiByte(name: string, value: number): number {
  if (!Number.isInteger(value) || value < 0 || value > 127 || value === LF || value === CR)
    throw new RangeError(`${name} must be an ASCII byte other than LF and CR, not ${value}`);
  return value;
}
