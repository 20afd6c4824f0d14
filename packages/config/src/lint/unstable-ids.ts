import type { Problem } from "@mqb/core";
import { annotationOf, type LintContext, settingOf } from "./context.ts";
import { problem } from "./lint.ts";

/** Warns if the `x-mqb-identity` field is omitted and the source generates new message IDs on every read. */
export function unstableIds({ endpoints }: LintContext): Problem[] {
  return endpoints.flatMap(({ endpoint, middlewares, name }) =>
    endpoint.input?.stableIds === false
      ? middlewares.flatMap((middleware) => {
          const field = annotationOf<string>(middleware, "identity");
          if (field === undefined || settingOf(middleware, field) != null) return [];
          const message = `without "${field}", "${middleware.name}" uses the message_id, which "${name}" regenerates on every read, so duplicates are never detected`;
          const hint = `set ${field} to a value of the message, such as \${payload:order_id}`;
          return [problem("warning", "MQB_LINT_UNSTABLE_IDS", middleware.path, message, hint)];
        })
      : [],
  );
}
