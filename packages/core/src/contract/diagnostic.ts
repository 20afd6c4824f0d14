/** An error, warning or note about a configuration. */
export interface Diagnostic {
  /** Only an `error` prevents the route from starting. */
  readonly level: "error" | "warning" | "note";
  /** Relative to the component's configuration; empty for the configuration as a whole. */
  readonly path: readonly (string | number)[];
  readonly code: string;
  readonly message: string;
  readonly hint?: string;
}
