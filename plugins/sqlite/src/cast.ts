import type { Bound } from "@mqb/sql/unstable";

/**
 * A value that is bound in another form and cast back. `@photostructure/sqlite` 1.2 truncates strings at NUL, and binds
 * doubles that are nearly integral as integers.
 */
export class Cast {
  readonly type: "TEXT" | "REAL";
  readonly value: Uint8Array | string;

  constructor(type: "TEXT" | "REAL", value: Uint8Array | string) {
    this.type = type;
    this.value = value;
  }
}

export function textValue(text: string): Bound {
  return text.includes("\u0000") ? new Cast("TEXT", Buffer.from(text)) : text;
}

/** @param text The number as written. */
export function realValue(value: number, text: string): Bound {
  const isNearlyInteger = Math.abs(value - Math.floor(value)) < Number.EPSILON && Math.abs(value) <= 2 ** 31;
  return isNearlyInteger ? new Cast("REAL", text) : value;
}

export function hasCast(row: readonly Bound[]): boolean {
  for (let i = 0; i < row.length; i++) if (row[i] instanceof Cast) return true;
  return false;
}
