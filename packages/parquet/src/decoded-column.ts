/** The values of one top-level field in a row group. */
export interface DecodedColumn {
  readonly values: ArrayLike<unknown>;
  /** 1 for each row that is null, whatever `values` has for it. */
  readonly nulls: Uint8Array;
}

/**
 * Joins the pages that the library decoded. It returns each 64-bit number as an object on the heap, where a row group
 * would take several times the memory of a typed array.
 */
export function joinPages(pages: readonly ArrayLike<unknown>[]): DecodedColumn {
  const length = pages.reduce((sum, page) => sum + page.length, 0);
  const nulls = new Uint8Array(length);
  let values: Storage | undefined;

  let row = 0;
  for (const page of pages) {
    for (let index = 0; index < page.length; index++, row++) {
      const value = page[index];
      if (value == null) nulls[row] = 1;
      else (values ??= storageFor(value, length))[row] = value;
    }
  }
  return { values: values ?? [], nulls };
}

interface Storage {
  readonly length: number;
  [row: number]: unknown;
}

function storageFor(value: unknown, length: number): Storage {
  if (typeof value === "bigint") return new BigInt64Array(length);
  return typeof value === "number" ? new Float64Array(length) : new Array<unknown>(length);
}
