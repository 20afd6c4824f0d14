import { type ErrorKind, MqbError, type MqbErrorOptions } from "./mqb-error.ts";

/** The definition of one error. `P` is the type of its message parameters. */
export interface ErrorRow<P> {
  readonly kind: ErrorKind;
  readonly message: (params: P) => string;
  /** See `MqbErrorOptions.hint`. */
  readonly hint?: string | ((params: P) => string | undefined);
  /** See `MqbErrorOptions.copyHint`. */
  readonly copyHint?: string;
}

/** Error factories: `errors.NOT_FOUND({ path }, { cause })` creates an error with the code `PREFIX_NOT_FOUND`. */
export type ErrorTable<T> = {
  readonly [K in keyof T]: T[K] extends ErrorRow<infer P>
    ? ((params: P, options?: MqbErrorOptions) => MqbError) & { readonly code: string; readonly kind: ErrorKind }
    : never;
};

/** Defines an error with typed parameters. */
export function errorRow<P>(row: ErrorRow<P>): ErrorRow<P> {
  return row;
}

/**
 * Defines the errors of a package. Codes are stable; messages may change.
 * @param prefix `MQB_<PACKAGE>`.
 */
export function defineErrors<const T extends Readonly<Record<string, ErrorRow<never>>>>(
  prefix: string,
  rows: T,
): ErrorTable<T> {
  const table: Record<string, unknown> = Object.create(null);
  for (const [key, row] of Object.entries(rows) as [string, ErrorRow<unknown>][]) {
    const code = `${prefix}_${key}`;
    const create = (params: unknown, options: MqbErrorOptions = {}): MqbError => {
      const hint = options.hint ?? (typeof row.hint === "function" ? row.hint(params) : row.hint);
      const details = { ...options };
      if (hint !== undefined) details.hint = hint;
      // The caller's own hint replaces both of the row's.
      if (row.copyHint !== undefined && options.hint === undefined) details.copyHint ??= row.copyHint;
      return new MqbError(code, row.kind, row.message(params), details);
    };
    table[key] = Object.assign(create, { code, kind: row.kind });
  }
  return table as ErrorTable<T>;
}
