import { isDeepStrictEqual } from "node:util";
import type { Problem, ResolvedEndpoint } from "@mqb/core";
import { annotatedFields, annotationOf, type EndpointComponent, type LintContext, settingOf } from "./context.ts";
import { problem } from "./lint.ts";
import { sourceOf } from "./shared-source.ts";

/** Warns if a route's output is its own input. Files are covered by `sameFile`. */
export function loop({ plan, endpoints }: LintContext): Problem[] {
  const input = endpoints.find((endpoint) => endpoint.endpoint === plan.input)!;
  const source = sourceOf(input);
  if (!source || annotatedFields(input, "file").some((name) => source.identifiedBy.includes(name))) return [];
  return endpoints
    .filter((endpoint) => endpoint.side === "output" && sourceOf(endpoint)?.key === source.key)
    .map((endpoint) =>
      problem(
        "warning",
        "MQB_LINT_LOOP",
        endpoint.path,
        `the route writes to ${source.label} of "${endpoint.name}", which it also reads, so messages loop forever`,
        "use a different target, or add a filter that breaks the loop",
      ),
    );
}

/** Warns if `dead_letter`, or a middleware such as `dlq`, sends to the endpoint that has failed. */
export function deadLetters({ endpoints }: LintContext): Problem[] {
  return endpoints.flatMap((endpoint) => {
    const failed = endpoint.wrapped;
    if (!failed || endpoint.side !== "output" || failed.side !== "output" || !isSame(endpoint, failed)) return [];
    const source = sourceOf(endpoint);
    const target = source ? `${source.label} of "${endpoint.name}"` : `the same "${endpoint.name}"`;
    const message = `failed messages are sent to ${target}, which is the target that just failed`;
    return [problem("warning", "MQB_LINT_DEAD_LETTERS", endpoint.path, message, "use another target")];
  });
}

function isSame(a: EndpointComponent, b: EndpointComponent): boolean {
  if (a.endpoint.type !== b.endpoint.type || a.endpoint.type === "null") return false;
  const source = sourceOf(a);
  return source ? source.key === sourceOf(b)?.key : isDeepStrictEqual(a.config, b.config);
}

/** Warns if an output sends replies (`x-mqb-replies`) but the input does not support them. */
export function unsupportedReply({ endpoints, plan }: LintContext): Problem[] {
  // A step that hides the replies of its source reports that itself.
  const isHidden = plan.input.middlewares.some(({ definition, below }) => definition.commands?.stores && below.replies);
  if (plan.input.input.replies || isHidden) return [];
  return endpoints
    .filter((endpoint) => annotationOf<boolean>(endpoint, "replies") === true)
    .map((endpoint) => {
      const message = `"${endpoint.name}" replies to the sender, but "${plan.input.scheme}" does not support replies, so they are dropped`;
      return problem(
        "warning",
        "MQB_LINT_NO_REPLIES",
        endpoint.path,
        message,
        "use a source that supports replies, such as http",
      );
    });
}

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
    const hint =
      "use one target with a key, which applies CDC deletes in order, or set batch_size: 1 and concurrency: 1";
    return problem("warning", "MQB_LINT_SPLIT_WRITES", splitter.path, message, hint);
  });
}

function targetOf(component: EndpointComponent): string | undefined {
  const fields = annotationOf<readonly string[]>(component, "target");
  return fields && JSON.stringify([component.endpoint.type, ...fields.map((field) => settingOf(component, field))]);
}

function contains(parent: ResolvedEndpoint, endpoint: ResolvedEndpoint): boolean {
  return parent.children.some((child) => child === endpoint || contains(child, endpoint));
}
