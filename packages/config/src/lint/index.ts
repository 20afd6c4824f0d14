import type { Problem, RoutePlan } from "@mqb/core";
import { createSchemas, type Schemas } from "../fields/schemas.ts";
import { certificates } from "./certificates.ts";
import { clearSecret } from "./clear-secret.ts";
import { compressedName } from "./compressed-name.ts";
import { deadLetters } from "./dead-letters.ts";
import { defeatedSetting } from "./defeated-setting.ts";
import { freshIds } from "./fresh-ids.ts";
import { inside } from "./inside.ts";
import type { ConfigurationLint, FoundInRoute, RouteLint, Services, Written } from "./lint.ts";
import { listening } from "./listening.ts";
import { loop } from "./loop.ts";
import { metadataOrder } from "./metadata-order.ts";
import { middlewareOrder } from "./middleware-order.ts";
import { nullWithOptions } from "./null-with-options.ts";
import { oneWorker } from "./one-worker.ts";
import { otherSide } from "./other-side.ts";
import { plainTransport } from "./plain-transport.ts";
import { sameFile } from "./same-file.ts";
import { sharedSource } from "./shared-source.ts";
import { shortTimeout } from "./short-timeout.ts";
import { splitWrites } from "./split-writes.ts";
import { type Subject, subjectOf } from "./subject.ts";
import { template } from "./template.ts";
import { tls } from "./tls.ts";
import { unsupportedReply } from "./unsupported-reply.ts";
import { urlPassword } from "./url-password.ts";

export type { FoundInRoute, Written } from "./lint.ts";
export { type Subject, subjectOf } from "./subject.ts";

const ROUTE: readonly RouteLint[] = [
  nullWithOptions,
  sameFile,
  compressedName,
  loop,
  middlewareOrder,
  shortTimeout,
  inside,
  metadataOrder,
  oneWorker,
  splitWrites,
  otherSide,
  defeatedSetting,
  template,
  clearSecret,
  urlPassword,
  plainTransport,
  certificates,
  tls,
  deadLetters,
  unsupportedReply,
  freshIds,
];
const CONFIGURATION: readonly ConfigurationLint[] = [listening, sharedSource];

/** A route that passed validation. */
export interface LintedRoute {
  readonly name: string;
  /** With or without defaults applied. */
  readonly config: unknown;
  readonly plan: RoutePlan;
}

const UNKNOWN: Written = { isInClear: () => false };

/**
 * Statically checks a valid route for wrong middleware order, ineffective settings, exposed secrets and loops. A
 * problem of level `error` prevents the route from starting.
 */
export function lintRoute(route: LintedRoute, where?: Written, schemas: Schemas = createSchemas()): Problem[] {
  return lintSubject(subjectOf(route, schemas), where);
}

/** Like `lintRoute`, for a prepared subject. */
export function lintSubject(subject: Subject, where: Written = UNKNOWN): Problem[] {
  return ROUTE.flatMap((lint) => lint(subject, where));
}

/** Finds conflicts between routes, and between routes and the host's listen addresses. */
export function lintConfiguration(subjects: readonly Subject[], services: Services = {}): FoundInRoute[] {
  return CONFIGURATION.flatMap((lint) => lint(subjects, services));
}
