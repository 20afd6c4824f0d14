import type { Problem } from "@mqb/core";
import type { Path } from "../document/source-map.ts";
import type { LintContext } from "./context.ts";

/** Descriptions of the lint codes, for the reference documentation. */
export const lintCodes = {
  MQB_LINT_NULL: "the `null` endpoint has a value, but accepts none",
  MQB_LINT_SAME_FILE: "a route reads the file that it writes",
  MQB_LINT_COMPRESSED_NAME: "a file has a compression extension, but no compression is configured (a warning)",
  MQB_LINT_LOOP: "a route reads from its own target (a warning)",
  MQB_LINT_MODES: "two routes use one topic in incompatible modes",
  MQB_LINT_SHARED_SOURCE:
    "a route removes messages that another route reads (a warning), or two routes read the default replication slot",
  MQB_LINT_STORE_NAME:
    "the steps of two routes would share a table, because both name it, or the routes' names differ only in punctuation or case",
  MQB_LINT_PORT: "two endpoints listen on one address",
  MQB_LINT_ORDER: "a step is ineffective at its position in the list (a warning or a note)",
  MQB_LINT_TIMEOUT: "a timeout is shorter than the delays of an inner step (a warning)",
  MQB_LINT_UNSET: "a step reads a field or metadata before another one has set it (a warning)",
  MQB_LINT_SHORT_NAME:
    "the long form reads a header such as `topic`, which in the short form is a value of the source (a warning)",
  MQB_LINT_NO_POSITION: "a route keeps running or has a schedule, and its source stores no checkpoint (a warning)",
  MQB_LINT_SPLIT_WRITES: "several branches of a switch write to one table, which reorders its changes (a warning)",
  MQB_LINT_OTHER_SIDE: "a setting that works on the other side only (a note; an error in a copy)",
  MQB_LINT_INEFFECTIVE: "a setting is made ineffective by a step (a warning)",
  MQB_LINT_TEMPLATE:
    "a field that is not a template contains a placeholder (a warning; an error in a copy) or `${env:…}` or `${file:…}` (an error)",
  MQB_LINT_PLACEHOLDER:
    "a destination contains `{field}` or a date format, or a template a placeholder such as `${field:id}`, which is used literally (a warning)",
  MQB_LINT_PLAINTEXT_SECRET: "a secret is stored in plain text (a note)",
  MQB_LINT_URL_PASSWORD: "a password in a URL contains an unencoded delimiter (an error)",
  MQB_LINT_TLS: "a `tls` block has a key without a certificate",
  MQB_LINT_DEAD_LETTERS: "dead letters are sent to the endpoint that failed (a warning)",
  MQB_LINT_UNSTABLE_IDS: "a step identifies messages by IDs that change on every read (a warning)",
  MQB_LINT_NO_REPLIES: "a response goes to a source that does not support replies (a warning)",
} as const;

/** A pure check of one valid route. */
export type RouteLint = (route: LintContext, origins: ValueOrigins) => readonly Problem[];

/** A check across all valid routes. */
export type ConfigurationLint = (routes: readonly LintContext[], services: Services) => readonly RouteProblem[];

/** The host's listen addresses, keyed by setting name. */
export type Services = Readonly<Record<string, string>>;

export interface RouteProblem {
  /** The route for which the problem is reported. */
  readonly route: string;
  readonly problem: Problem;
}

/** Information about the origin of values. */
export interface ValueOrigins {
  /** The author must not learn anything about the files of this machine. */
  readonly isolated?: boolean;
  /** Whether the value is a literal in a source text, without variables. */
  isLiteral(path: Path): boolean;
}

export function problem(
  level: Problem["level"],
  code: keyof typeof lintCodes,
  path: Path,
  message: string,
  hint?: string,
): Problem {
  return { level, code, path, message, ...(hint === undefined ? {} : { hint }) };
}
