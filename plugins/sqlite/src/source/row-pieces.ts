import { type ColumnInfo, quoteIdentifier, quoteString } from "@mqb/sql/unstable";
import { affinityOf, holdsBytes } from "../convert.ts";
import { quotesNumbers, valueText } from "./row-json.ts";

/** Columns per piece, to stay below SQLite's limit on expression depth. */
const COLUMNS_PER_PIECE = 100;

/**
 * Lets SQLite build the JSON of a row, except for floats, which it does not format exactly. Float columns are selected
 * separately and formatted here.
 */
export class RowPieces {
  /** The select list. */
  readonly sql: string;
  /** For each selected expression, whether it is a raw value rather than JSON text. */
  private readonly isValue: readonly boolean[];

  constructor(columns: readonly ColumnInfo[]) {
    const selected: string[] = [];
    const isValue: boolean[] = [];
    let piece: string[] = [];
    const end = (): void => {
      if (piece.length > 0) selected.push(piece.join(" || "));
      if (piece.length > 0) isValue.push(false);
      piece = [];
    };
    for (const [i, info] of columns.entries()) {
      piece.push(keyLiteral(info, i));
      const column = quoteIdentifier(info.name);
      if (holdsReals(info.type)) {
        end();
        selected.push(`CASE typeof(${column}) ${textOrBytes(info, `CAST(${column} AS BLOB)`)} ELSE ${column} END`);
        isValue.push(true);
      } else {
        piece.push(valueSql(info, "NULL", "NULL"));
        if (piece.length >= COLUMNS_PER_PIECE) end();
      }
    }
    piece.push("'}'");
    end();
    this.sql = selected.join(", ");
    this.isValue = isValue;
  }

  /** Undefined if the row has an unexpected real or an ambiguous value, and must be read value by value. */
  text(row: readonly unknown[]): string | undefined {
    let text = "";
    for (let i = 0; i < row.length; i++) {
      const piece = row[i];
      if (typeof piece === "string") text += piece;
      else if (this.isValue[i] && !(piece instanceof Uint8Array)) text += valueText(piece);
      else return undefined;
    }
    return text;
  }
}

/** Returns the literal that precedes a column's value. */
export function keyLiteral({ name }: ColumnInfo, position: number): string {
  return quoteString(`${position === 0 ? "{" : ","}${JSON.stringify(name)}:`);
}

/** The value of a column as JSON. `real` is the expression for a real, `ambiguous` that for an ambiguous value. */
export function valueSql(info: ColumnInfo, real: string, ambiguous: string): string {
  const { name, type } = info;
  const column = quoteIdentifier(name);
  const number = quotesNumbers(type) ? `'"' || ${column} || '"'` : column;
  return `CASE typeof(${column}) WHEN 'integer' THEN ${number} ${textOrBytes(info, ambiguous)} WHEN 'null' THEN 'null' ELSE ${real} END`;
}

/** A value is ambiguous if it is a blob in a column not declared to hold bytes, or hexadecimal text in one that is. */
function textOrBytes(info: ColumnInfo, ambiguous: string): string {
  const column = quoteIdentifier(info.name);
  if (!holdsBytes(info)) return `WHEN 'text' THEN json_quote(${column}) WHEN 'blob' THEN ${ambiguous}`;
  const isHex = `${column} <> '' AND length(${column}) % 2 = 0 AND ${column} NOT GLOB '*[^0-9a-f]*'`;
  return `WHEN 'text' THEN iif(${isHex}, ${ambiguous}, json_quote(${column})) WHEN 'blob' THEN '"' || lower(hex(${column})) || '"'`;
}

function holdsReals(type: string): boolean {
  const affinity = affinityOf(type);
  return affinity === "real" || (affinity === "numeric" && !quotesNumbers(type));
}
