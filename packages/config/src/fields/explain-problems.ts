import type { Problem, Registry } from "@mqb/core";
import { keyOfPath } from "./coerce.ts";
import { explainInvalidValue } from "./explain.ts";
import { createSchemas } from "./schemas.ts";
import { type Visited, walkRoute } from "./walk.ts";

/** Adds the actual and expected value to the problems of a route that has no source document. Secrets are omitted. */
export function explainProblems(problems: readonly Problem[], route: unknown, registry: Registry): Problem[] {
  if (!problems.some(isInvalidValue)) return [...problems];
  const visited = new Map<string, Visited>();
  walkRoute(route, registry, createSchemas(), (one) => visited.set(keyOfPath(one.path), one));
  return problems.map((problem) => {
    const one = isInvalidValue(problem) ? visited.get(keyOfPath(problem.path)) : undefined;
    return { ...problem, ...(one && explainInvalidValue(one, { variables: [] })) };
  });
}

function isInvalidValue({ code }: Problem): boolean {
  return code === "MQB_CONFIG_VALUE";
}
