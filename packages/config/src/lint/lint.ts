import type { Problem } from "@mqb/core";
import type { Path } from "../document/source-map.ts";
import type { lintCodes } from "./codes.ts";
import type { Subject } from "./subject.ts";

/** A pure check of one valid route. */
export type RouteLint = (route: Subject, where: Written) => readonly Problem[];

/** A check across all valid routes. */
export type ConfigurationLint = (routes: readonly Subject[], services: Services) => readonly FoundInRoute[];

/** The host's listen addresses, keyed by setting name. */
export type Services = Readonly<Record<string, string>>;

export interface FoundInRoute {
  /** The route for which the problem is reported. */
  readonly route: string;
  readonly problem: Problem;
}

/** Information about the origin of values. */
export interface Written {
  /** The author must not learn anything about the files of this machine. */
  readonly isolated?: boolean;
  /** Whether the value is a literal in a source text, without variables. */
  isInClear(path: Path): boolean;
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
