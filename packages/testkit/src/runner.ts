/** The test runner functions that the suites use. Compatible with Vitest and `node:test`. */
export interface Runner {
  readonly describe: (name: string, body: () => void) => unknown;
  readonly it: (name: string, options: { readonly timeout: number }, body: () => Promise<void>) => unknown;
}
