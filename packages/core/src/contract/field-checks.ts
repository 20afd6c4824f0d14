/** Checks for the fields that components name. The route fails with the first error. See `FieldWatch` in the SDK. */
export interface FieldChecks {
  /**
   * Set if a field that the input's description lacks fails the route. The route calls these checks before it reads, when
   * `describeInput` is available.
   */
  readonly atStart?: Set<() => Promise<Error | undefined>> | undefined;
  /**
   * Set if a field that no message has fails the route. The route calls the `checks` at its end, before it commits a load. With
   * `onlyTypos`, an earlier run may have seen the field, so its absence alone is no error.
   */
  readonly atEnd?: { readonly checks: Set<() => Error | undefined>; readonly onlyTypos: boolean } | undefined;
}
