import type { MqbError } from "@mqb/sdk";
import type { ColumnDescription, ColumnType } from "@mqb/sdk/tables";
import type { GrowingBuffer } from "@mqb/sdk/unstable";
import { rejected } from "../errors.ts";

/** Turns lines into fields. */
export interface LineFormat {
  /** The names of the fields, in order, if every line has the same ones. */
  readonly fields?: readonly string[];
  /** Their types, if the format determines them. */
  readonly columns?: readonly ColumnDescription[];
  /**
   * Appends the fields as a JSON object. The line is `bytes[start .. end)`: valid UTF-8, not blank, and without its line break.
   * @throws An `InvalidLine`, possibly after a part of the object.
   */
  write(bytes: Buffer, start: number, end: number, out: GrowingBuffer): void;
}

/** Implements `LineFormat.write` with a function from a line to its JSON. */
export function fromText(parse: (line: string) => string): LineFormat["write"] {
  return (bytes, start, end, out) => out.text(parse(bytes.toString("utf8", start, end)));
}

/** A line that does not have its format. The message continues a sentence about the line, and has none of its text. */
export class InvalidLine extends Error {
  readonly hint: string;

  constructor(problem: string, hint: string, options?: ErrorOptions) {
    super(problem, options);
    this.hint = hint;
  }

  /** @param subject Where the line was, such as `the field "message"`. */
  toRejection(subject: string, hint = this.hint): MqbError {
    return rejected("parse", `${subject} ${this.message}`, { hint, cause: this.cause });
  }
}

export const OTHER_LAYOUT = "for another layout, use parse: { pattern: … } with named groups";

/** Declares the fields of a format. All are nullable, so that the first lines do not decide what a table can hold. */
export function typedFields(types: Readonly<Record<string, ColumnType>>): Pick<LineFormat, "fields" | "columns"> {
  return {
    fields: Object.keys(types),
    columns: Object.entries(types).map(([name, type]) => ({ name, type, nullable: true })),
  };
}

/** Collects JSON values by name. A name that repeats gets an array of its values, so that none is lost. */
export class Members {
  private readonly values = new Map<string, string[]>();

  add(name: string, json: string): void {
    const earlier = this.values.get(name);
    if (earlier) earlier.push(json);
    else this.values.set(name, [json]);
  }

  toJson(): string {
    let json = "";
    for (const [name, values] of this.values)
      json += `${json && ","}${JSON.stringify(name)}:${values.length === 1 ? values[0] : `[${values.join()}]`}`;
    return `{${json}}`;
  }
}
