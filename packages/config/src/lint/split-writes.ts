import type { Problem, ResolvedEndpoint } from "@mqb/core";
import { problem } from "./lint.ts";
import { type EndpointPart, factOf, type Subject, settingOf } from "./subject.ts";

/** Warns if two branches of an `x-mqb-splits` endpoint write to one `x-mqb-target` and their order matters. */
export function splitWrites({ endpoints, plan }: Subject): Problem[] {
  if (plan.options.batchSize === 1 && plan.options.concurrency === 1) return [];
  return endpoints.flatMap((splitter) => {
    if (!factOf<boolean>(splitter, "splits")) return [];
    const branches = endpoints.filter(
      (part) => !part.servedBy && targetOf(part) && contains(splitter.endpoint, part.endpoint),
    );
    const conflicts = (a: EndpointPart): boolean =>
      a.endpoint.output?.ordered === true && branches.some((b) => a !== b && targetOf(a) === targetOf(b));
    if (!branches.some(conflicts)) return [];
    const message = `several branches of "${splitter.name}" write to the same table: each batch is split by branch, so a delete or update can overtake an earlier change to the same row`;
    const hint = "use one sink with a key, which applies CDC deletes in order, or set batch_size: 1 and concurrency: 1";
    return problem("warning", "MQB_LINT_SPLIT_WRITES", splitter.path, message, hint);
  });
}

function targetOf(part: EndpointPart): string | undefined {
  const fields = factOf<readonly string[]>(part, "target");
  return fields && JSON.stringify([part.name, ...fields.map((field) => settingOf(part, field))]);
}

function contains(parent: ResolvedEndpoint, endpoint: ResolvedEndpoint): boolean {
  return parent.children.some((child) => child === endpoint || contains(child, endpoint));
}
