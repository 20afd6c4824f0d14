import type { Problem } from "@mqb/core";
import { problem } from "./lint.ts";
import { factOf, type Subject, settingOf } from "./subject.ts";

/** Warns if the `x-mqb-identity` field is omitted and the source generates new message IDs on every read. */
export function freshIds({ endpoints }: Subject): Problem[] {
  return endpoints.flatMap(({ endpoint, middlewares, name }) =>
    endpoint.input?.stableIds === false
      ? middlewares.flatMap((one) => {
          const field = factOf<string>(one, "identity");
          if (field === undefined || settingOf(one, field) != null) return [];
          const message = `without "${field}", "${one.name}" uses the message_id, which "${name}" regenerates on every read, so duplicates are never detected`;
          const hint = `set ${field} to a value of the message, such as \${payload:order_id}`;
          return [problem("warning", "MQB_LINT_FRESH_IDS", one.path, message, hint)];
        })
      : [],
  );
}
