import type { Problem } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import { problem, type Written } from "./lint.ts";
import type { Subject } from "./subject.ts";

/** Rejects `null: {}`, because the endpoint has no options. */
export function nullWithOptions({ endpoints }: Subject, where: Written): Problem[] {
  return (
    endpoints
      .filter((one) => one.name === "null" && one.path.at(-1) === "null" && isMap(one.written))
      // URIs always produce this form.
      .filter((one) => where.isInClear(one.path))
      .map(({ path, side }) =>
        problem("error", "MQB_LINT_NULL", path, `"null" takes no value, not even {}`, `write ${side}: null`),
      )
  );
}
