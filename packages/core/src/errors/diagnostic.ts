/** An error, warning or note about a configuration. */
export interface Diagnostic {
  /** Only an `error` prevents the route from starting. */
  readonly level: "error" | "warning" | "note";
  /** Relative to the component's configuration; empty for the configuration as a whole. */
  readonly path: readonly (string | number)[];
  /** A stable identifier that users can search for, such as `MQB_CONFIG_WRONG_SIDE`. */
  readonly code: string;
  /** What is wrong. It must not contain secrets. */
  readonly message: string;
  /** How to fix it. It is shown after the message. */
  readonly hint?: string;
}

/** A diagnostic whose path is relative to the route, such as `["output", "file", "path"]`. */
export type Problem = Diagnostic;
