import type { Problem, Registry, RoutePlan } from "@mqb/core";
import { createSchemas, type Schemas } from "../fields/schemas.ts";
import { createLintContext, type LintContext } from "./context.ts";
import { compressedName, sameFile } from "./files.ts";
import type { ConfigurationLint, RouteLint, RouteProblem, Services, ValueOrigins } from "./lint.ts";
import { listening } from "./listening.ts";
import { noPosition, reversedList, shortName } from "./long-form.ts";
import { middlewareOrder, shortTimeout, unstableIds, wrapsComposite } from "./middleware-order.ts";
import { plaintextSecret, urlPassword } from "./secrets.ts";
import { ineffectiveSetting, misspelledToken, nullWithOptions, otherSide, placeholder, template } from "./settings.ts";
import { sharedSource } from "./shared-source.ts";
import { stepRules } from "./step-rules.ts";
import { collidingTables, sharedRowTables } from "./store-names.ts";
import { deadLetters, loop, splitWrites, unsupportedReply } from "./targets.ts";
import { tls } from "./tls.ts";

export { createLintContext, type LintContext } from "./context.ts";
export type { RouteProblem, ValueOrigins } from "./lint.ts";

const ROUTE_LINTS: readonly RouteLint[] = [
  stepRules,
  nullWithOptions,
  sameFile,
  compressedName,
  loop,
  middlewareOrder,
  shortTimeout,
  wrapsComposite,
  splitWrites,
  otherSide,
  ineffectiveSetting,
  template,
  placeholder,
  misspelledToken,
  plaintextSecret,
  urlPassword,
  tls,
  deadLetters,
  unsupportedReply,
  unstableIds,
];
const LONG_FORM_LINTS: readonly RouteLint[] = [shortName, reversedList, noPosition];
const CONFIGURATION_LINTS: readonly ConfigurationLint[] = [listening, sharedSource];

/** A route that passed validation. */
export interface LintedRoute {
  readonly name: string;
  /** With or without defaults applied. */
  readonly config: unknown;
  readonly plan: RoutePlan;
  /** The route was written in the short form. */
  readonly isExpanded?: boolean;
  readonly isCopy?: boolean;
}

const UNKNOWN_ORIGINS: ValueOrigins = { isLiteral: () => false };

/**
 * Statically checks a valid route for wrong middleware order, ineffective settings, exposed secrets and loops. A
 * problem of level `error` prevents the route from starting.
 */
export function lintRoute(route: LintedRoute, origins?: ValueOrigins, schemas: Schemas = createSchemas()): Problem[] {
  return runRouteLints(createLintContext(route, schemas), origins);
}

/** Like `lintRoute`, for a prepared context. */
export function runRouteLints(lintContext: LintContext, origins: ValueOrigins = UNKNOWN_ORIGINS): Problem[] {
  const lints = lintContext.isExpanded ? ROUTE_LINTS : [...ROUTE_LINTS, ...LONG_FORM_LINTS];
  return lints.flatMap((lint) => lint(lintContext, origins));
}

/** Finds conflicts between routes, and between routes and the host's listen addresses. */
export function lintConfiguration(
  lintContexts: readonly LintContext[],
  registry: Registry,
  services: Services = {},
): RouteProblem[] {
  return [
    ...CONFIGURATION_LINTS.flatMap((lint) => lint(lintContexts, services)),
    ...collidingTables(lintContexts, registry),
    ...sharedRowTables(lintContexts, registry),
  ];
}

/** The long form only warns about an option that it ignores, as mq-bridge accepts it. A short route or a copy rejects it. */
export function isIgnoredOption({ level, code }: Problem): boolean {
  if (code === "MQB_LINT_OTHER_SIDE" || code === "MQB_LINT_TEMPLATE") return true;
  return code === "MQB_CONFIG_NO_EFFECT" && level === "warning";
}
