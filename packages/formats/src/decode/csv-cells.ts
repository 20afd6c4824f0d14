/** Rewrites CSV cells from local conventions to the forms that typed columns accept. The cells stay strings. */
import { compileDateReader, readUnixTime, type UnixTimeUnit } from "@mqb/sdk/tables";
import { type CellOptions, textColumns } from "../cell-options.ts";
import { formatErrors } from "../errors.ts";
import type { DecodedBatch, DecoderOptions } from "./decoder.ts";
import { mapCells } from "./map-cells.ts";

const PLAIN_NUMBER = /^-?\d+(?:\.\d+)?$/;

/** A cell that has the shape of a convention, but no certain value. */
interface Invalid {
  readonly reason: string;
  readonly hint: string;
}

/** Returns the canonical text, or `undefined` if the convention does not apply. */
type Convention = (cell: string) => string | Invalid | undefined;

function dates(format: string): Convention {
  const reader = compileDateReader(format, { anyTime: true });
  const invalid = {
    reason: `is not a valid date as ${format}`,
    hint: "check the order of day and month in csv.date_format",
  };
  return (cell) => reader.read(cell)?.toString() ?? (reader.hasForm(cell) ? invalid : undefined);
}

function numbers(decimal: string, thousands: CellOptions["thousands"]): Convention {
  const group =
    thousands === "space" ? "[ \\u00a0\\u202f]" : `[${thousands?.replace("'", "'’") ?? (decimal === "," ? "." : ",")}]`;
  const pattern = new RegExp(`^(-?(?:\\d+|[1-9]\\d{0,2}(?:${group}\\d{3})+))(?:[${decimal}](\\d+))?$`);
  return (cell) => {
    const [, whole, fraction] = pattern.exec(cell) ?? [];
    if (whole === undefined) return undefined;
    const digits = whole.replace(/[^-\d]/g, "");
    if (fraction !== undefined) return `${digits}.${fraction}`;
    if (digits === whole || thousands != null) return digits;
    const separator = decimal === "," ? "." : ",";
    return {
      reason: `has a "${separator}" that may separate thousands`,
      hint: `if it does, add csv.thousands=${separator}`,
    };
  };
}

function epochs(unit: UnixTimeUnit): Convention {
  const invalid = { reason: `is not a Unix time in ${unit}`, hint: "set its csv.epoch to s, ms, us or ns" };
  // A spreadsheet that writes 1.76731E+12 has dropped the last digits.
  return (cell) => (/e/i.test(cell) ? invalid : (readUnixTime(cell, unit)?.toString() ?? invalid));
}

interface Column {
  readonly name: string;
  readonly conventions: readonly Convention[];
  isConverted?: boolean;
  hasText?: boolean;
}

/** Converts each cell by its own text, so that the result does not depend on batches. `columns` is set by the first one. */
export class CellConverter {
  private readonly cells: CellOptions;
  private readonly options: DecoderOptions;
  /** As they appear inside a JSON string. */
  private readonly nulls: ReadonlySet<string>;
  private columns: readonly Column[] | undefined;

  constructor(cells: CellOptions, options: DecoderOptions) {
    this.cells = cells;
    this.options = options;
    this.nulls = new Set(cells.null_values?.split(",").map((text) => JSON.stringify(text).slice(1, -1)));
  }

  /**
   * With an `error`, `converted` has the rows before the invalid one.
   * @throws If an option names an unknown column.
   */
  convert(decoded: DecodedBatch, names: readonly string[]): { converted: DecodedBatch; error: unknown } {
    // With only `csv.text`, the first batch has checked the names, and no cell changes.
    if (this.nulls.size === 0 && this.columns?.every(({ conventions }) => conventions.length === 0))
      return { converted: decoded, error: undefined };

    const columns = (this.columns ??= this.columnsOf(names));
    return mapCells(decoded, (index, bytes, start, end, row) =>
      this.cell(columns[index]!, bytes.toString("utf8", start, end), () => decoded.offsetAfter(row)),
    );
  }

  private columnsOf(names: readonly string[]): Column[] {
    const { thousands, decimal = thousands === "." ? "," : undefined, date_format: format, text } = this.cells;
    const epoch = new Map(Object.entries(this.cells.epoch ?? {}));
    const kept = textColumns(text, names);
    const unknown = [...epoch.keys(), ...kept].find((name) => !names.includes(name));
    if (unknown !== undefined)
      throw formatErrors.UNKNOWN_COLUMN({ source: this.options.source, column: unknown, columns: names });
    const shared = [
      ...(format == null ? [] : [dates(format)]),
      ...(decimal === "," || thousands != null ? [numbers(decimal ?? ".", thousands)] : []),
    ];
    return names.map((name) => {
      const unit = epoch.get(name);
      return { name, conventions: unit ? [epochs(unit)] : shared.filter(() => !kept.includes(name)) };
    });
  }

  private cell(column: Column, cell: string, offset: () => number): string | null | undefined {
    if (this.nulls.has(cell)) return null;
    if (cell === "") return undefined;

    let result: ReturnType<Convention>;
    for (const convention of column.conventions) result ??= convention(cell.trim());
    if (typeof result === "object") {
      const hint = `${result.hint}; csv.text=${column.name} keeps the column as written`;
      const { source } = this.options;
      throw formatErrors.INVALID_CELL({ source, offset: offset(), column: column.name, reason: result.reason, hint });
    }
    if (result === cell.trim() || (result === undefined && PLAIN_NUMBER.test(cell))) return undefined;
    this.note(column, result === undefined ? "hasText" : "isConverted");
    return result;
  }

  private note(column: Column, fact: "hasText" | "isConverted"): void {
    if (column[fact]) return;
    column[fact] = true;
    if (column.hasText && column.isConverted) this.options.onMixedColumn?.(column.name);
  }
}
