import type { Problem } from "@mqb/core";
import { membersMarked } from "../fields/field.ts";
import { problem } from "./lint.ts";
import { sourceOf } from "./source-facts.ts";
import type { Subject } from "./subject.ts";

/** Warns if a route's output is its own input. Files are covered by `sameFile`. */
export function loop({ plan, endpoints }: Subject): Problem[] {
  const input = endpoints.find((one) => one.endpoint === plan.input)!;
  const source = sourceOf(input);
  if (!source || membersMarked(input.field, "file").length > 0) return [];
  return endpoints
    .filter((one) => one.side === "output" && sourceOf(one)?.key === source.key)
    .map((one) =>
      problem(
        "warning",
        "MQB_LINT_LOOP",
        one.path,
        `the route writes to ${source.shown} of "${one.name}", which it also reads, so messages loop forever`,
        "use a different target, or add a filter that breaks the loop",
      ),
    );
}
