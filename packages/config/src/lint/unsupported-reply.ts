import type { Problem } from "@mqb/core";
import { problem } from "./lint.ts";
import { factOf, type Subject } from "./subject.ts";

/** Warns if an output sends replies (`x-mqb-answers`) but the input does not support them. */
export function unsupportedReply({ endpoints, plan }: Subject): Problem[] {
  if (plan.input.input!.replies) return [];
  return endpoints
    .filter((one) => factOf<boolean>(one, "answers") === true)
    .map((one) => {
      const message = `"${one.name}" replies to the sender, but "${plan.input.type}" does not support replies, so they are dropped`;
      return problem(
        "warning",
        "MQB_LINT_NO_ANSWER",
        one.path,
        message,
        "use an input that supports replies, such as http",
      );
    });
}
