import type { Problem } from "@mqb/core";
import type { Path } from "../document/source-map.ts";
import type { lintCodes } from "./codes.ts";
import type { LintContext } from "./context.ts";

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
