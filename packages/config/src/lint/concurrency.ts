import type { Problem, ResolvedEndpoint } from "@mqb/core";
import { annotationOf, type EndpointComponent, type LintContext, settingOf } from "./context.ts";
import { problem } from "./lint.ts";

/** Warns if two branches of an `x-mqb-splits` endpoint write to one `x-mqb-target` and their order matters. */
export function splitWrites({ endpoints, plan }: LintContext): Problem[] {
  if (plan.options.batchSize === 1 && plan.options.concurrency === 1) return [];
  return endpoints.flatMap((splitter) => {
    if (!annotationOf<boolean>(splitter, "splits")) return [];
    const branches = endpoints.filter(
      (component) => !component.wrapped && targetOf(component) && contains(splitter.endpoint, component.endpoint),
    );
    const conflicts = (a: EndpointComponent): boolean =>
      a.endpoint.output?.ordered === true && branches.some((b) => a !== b && targetOf(a) === targetOf(b));
    if (!branches.some(conflicts)) return [];
    const message = `several branches of "${splitter.name}" write to the same table: each batch is split by branch, so a delete or update can overtake an earlier change to the same row`;
    const hint = "use one sink with a key, which applies CDC deletes in order, or set batch_size: 1 and concurrency: 1";
    return problem("warning", "MQB_LINT_SPLIT_WRITES", splitter.path, message, hint);
  });
}

function targetOf(component: EndpointComponent): string | undefined {
  const fields = annotationOf<readonly string[]>(component, "target");
  return fields && JSON.stringify([component.name, ...fields.map((field) => settingOf(component, field))]);
}

function contains(parent: ResolvedEndpoint, endpoint: ResolvedEndpoint): boolean {
  return parent.children.some((child) => child === endpoint || contains(child, endpoint));
}
