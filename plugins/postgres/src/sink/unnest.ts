import type { Bound } from "@mqb/sql/unstable";
import { isElement, type PgType, quoteElement } from "../convert.ts";

/** Rows passed as one text array per column, which the server expands with `unnest`. */
export interface Unnested {
  /** `(SELECT unnest($1::…), unnest($2::…)) AS mqb_values(c0, c1)` */
  readonly from: string;
  /** The expression for each value. */
  readonly names: readonly string[];
}

/** @param ordinal Adds a last column with the row number, starting at 1. */
export function unnested(types: readonly PgType[], { ordinal = false }: { readonly ordinal?: boolean } = {}): Unnested {
  const arrays = types.map((type, i) => `$${i + 1}::${isElement(type) ? type.sql : "pg_catalog.text"}[]`);
  const columns = types.map((_, i) => `c${i}`);
  // A function in FROM stores all of its rows first, in a temporary file if they exceed `work_mem`.
  const from = ordinal
    ? `unnest(${arrays.join(", ")}) WITH ORDINALITY AS mqb_values(${columns.join(", ")}, n)`
    : `(SELECT ${arrays.map((array) => `unnest(${array})`).join(", ")}) AS mqb_values(${columns.join(", ")})`;
  const names = types.map((type, i) => (isElement(type) ? `mqb_values.c${i}` : `(mqb_values.c${i}::${type.sql})`));
  return { from, names };
}

/** Returns one array literal per column. */
export function arraysOf(rows: readonly (readonly Bound[])[], width: number): string[] {
  const arrays: string[] = [];
  for (let value = 0; value < width; value++) {
    let text = "{";
    for (let i = 0; i < rows.length; i++) {
      const bound = rows[i]![value] as string | null | undefined;
      text += `${i === 0 ? "" : ","}${bound == null ? "NULL" : quoteElement(bound)}`;
    }
    arrays.push(`${text}}`);
  }
  return arrays;
}
