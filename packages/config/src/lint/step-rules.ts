import { formatPath, type Problem, type ResolvedEndpoint, type ResolvedMiddleware, type RoutePlan } from "@mqb/core";
import type { InputCapabilities } from "@mqb/core/plugin";
import type { StepRoute } from "@mqb/sdk/commands";

/** Reports what the steps of the source require of the rest of their route. */
export function stepRules({ plan, isCopy }: { readonly plan: RoutePlan; readonly isCopy?: boolean }): Problem[] {
  return plan.input.middlewares.flatMap((step) => {
    const found = step.definition.commands?.checkRoute?.(step.config, stepRouteOf(plan, step, isCopy)) ?? [];
    return found.map((diagnostic) => ({ ...diagnostic, path: [...step.path, ...diagnostic.path] }));
  });
}

/** @param step A middleware of the route's input. */
export function stepRouteOf(plan: RoutePlan, step: ResolvedMiddleware, isCopy = false): StepRoute {
  const { options, output } = plan;
  const input = step.below as InputCapabilities;
  return {
    isCopy,
    isDrain: options.exitOnEmpty,
    hasDeadLetter: plan.deadLetter !== undefined,
    onError: options.onError,
    // `plan.responds` is false if the step hides the replies of its source.
    responds: input.replies && output.output.replies && hasResponse(output),
    hasPositions: plan.storedPositions?.steps?.has(formatPath(step.path)) === true,
    input,
    output: output.output,
  };
}

/** Whether a target or one of its branches exists to reply. The endpoints of its steps, such as a lookup's, do not count. */
function hasResponse({ output, children, middlewares }: ResolvedEndpoint): boolean {
  const branches = children.filter((child) => !middlewares.some((step) => step.children.includes(child)));
  return output?.replyOnly === true || branches.some(hasResponse);
}
