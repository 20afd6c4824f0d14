import type { PreparedPages } from "../contract/pages.ts";

/**
 * Prepares the pages again after a migration, so that a running cursor does not omit a new column.
 *
 * @param signature Returns a string that changes with the table's columns. It runs after every non-empty page.
 */
export async function followColumns(
  signature: (signal?: AbortSignal) => Promise<string>,
  prepare: () => Promise<PreparedPages>,
): Promise<PreparedPages> {
  let lastSignature = await signature();
  let pages = await prepare();
  return {
    ...pages,
    recycle: (slab) => pages.recycle?.(slab),
    async read(after, limit, signal, upTo, start) {
      for (;;) {
        const preparedFor = lastSignature;
        const slab = await pages.read(after, limit, signal, upTo, start);
        if (slab.starts.length === 0) return slab;
        const current = await signature(signal);
        if (current === preparedFor) return slab;
        pages = await prepare();
        lastSignature = current;
      }
    },
  };
}
