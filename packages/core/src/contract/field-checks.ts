/** Checks for the fields that components name. The route fails with the first error. See `FieldWatch` in the SDK. */
export interface FieldChecks {
  /** The names that fail the route if the input's description lacks them: all, those that a step hides, or none. */
  readonly columns: "all" | "hidden" | "none";
  /** The route calls these checks before it reads, when `describeInput` is available. */
  readonly atStart: Set<() => Promise<Error | undefined>>;
  /**
   * Set if a field that no message has fails the route. The route calls the `checks` at its end, before it commits a load. With
   * `onlyTypos`, an earlier run may have seen the field, so its absence alone is no error.
   */
  readonly atEnd?: { readonly checks: Set<() => Error | undefined>; readonly onlyTypos: boolean } | undefined;
  /**
   * Keeps lists of columns from one run to the next. A source of several tables sets it while it opens, if it has a place for
   * its position.
   */
  store?: {
    read(key: string): Promise<readonly string[] | undefined>;
    write(key: string, columns: readonly string[]): Promise<void>;
  };
}
