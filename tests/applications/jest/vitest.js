// Stands in for the import of Vitest, so that Jest runs the same test file.
export const { expect, test } = globalThis;
