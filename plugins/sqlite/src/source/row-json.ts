import { doubleText } from "@mqb/json";

/** A result column: its name, and whether its numbers are emitted as strings. */
interface Column {
  readonly key: string;
  readonly quotesNumbers: boolean;
}

/** Writes rows as JSON objects, for every reader. Their strings are already quoted, as by `quotingText`. */
export class RowJson {
  private readonly columns: readonly Column[];

  constructor(columns: readonly { readonly name: string; readonly type: string | null }[]) {
    this.columns = columns.map(({ name, type }) => ({
      key: JSON.stringify(name),
      quotesNumbers: quotesNumbers(type ?? ""),
    }));
  }

  text(row: readonly unknown[]): string {
    let text = "{";
    for (let i = 0; i < this.columns.length; i++) text += this.label(i) + this.value(i, row[i]);
    return `${text}}`;
  }

  /** Writes a row that was selected with `quotingBytes`, and keeps the bytes of text that is not UTF-8. */
  bytes(row: readonly unknown[]): Buffer {
    const members = row.flatMap((value, i) => [
      Buffer.from(this.label(i)),
      value instanceof Uint8Array ? value : Buffer.from(this.value(i, value)),
    ]);
    return Buffer.concat([Buffer.from("{"), ...members, Buffer.from("}")]);
  }

  private label(index: number): string {
    return `${index === 0 ? "" : ","}${this.columns[index]!.key}:`;
  }

  private value(index: number, value: unknown): string {
    const text = valueText(value);
    const isNumber = typeof value === "bigint" || Number.isFinite(value);
    return isNumber && this.columns[index]!.quotesNumbers ? `"${text}"` : text;
  }
}

/** Selects text as bytes, because the driver replaces invalid UTF-8. Text in a UTF-16 database stays text. */
export function textAsBytes(field: string): string {
  return `CASE WHEN typeof(${field}) = 'text' AND hex('a') = '61' THEN CAST(${field} AS BLOB) ELSE ${field} END`;
}

/** Like `quotingText`, but selects the JSON form of text as bytes, and that of a blob as text. */
export function quotingBytes(field: string): string {
  const text = textAsBytes(`json_quote(${field})`);
  return `CASE typeof(${field}) WHEN 'text' THEN ${text} WHEN 'blob' THEN '"' || lower(hex(${field})) || '"' ELSE ${field} END`;
}

/** Lets SQLite quote a string, which is faster and preserves NUL characters. */
export function quotingText(field: string): string {
  return `CASE typeof(${field}) WHEN 'text' THEN json_quote(${field}) ELSE ${field} END`;
}

/** SQLite has no boolean or time types, so such columns can hold any value. */
export function quotesNumbers(type: string): boolean {
  return /bool|date|time/i.test(type);
}

export function valueText(value: unknown): string {
  switch (typeof value) {
    case "string":
      return value;
    case "bigint":
      return String(value);
    case "number":
      return Number.isFinite(value) ? doubleText(value) : `"${value}"`;
    default:
      return value instanceof Uint8Array ? `"${hexOf(value)}"` : "null";
  }
}

function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("hex");
}
