import type { Problem } from "@mqb/core";
import { problem } from "./lint.ts";
import { factOf, leavesOf, type Subject } from "./subject.ts";

/** Warns about endpoint settings that a middleware makes ineffective (`x-mqb-defeats`). */
export function defeatedSetting({ endpoints }: Subject): Problem[] {
  return endpoints.flatMap((endpoint) =>
    endpoint.middlewares.flatMap((one) => {
      const defeats = factOf<Readonly<Record<string, string>>>(one, "defeats") ?? {};
      return leavesOf(endpoint).flatMap(({ path, value, field }) => {
        const why = path.length === 1 ? defeats[String(path[0])] : undefined;
        if (why === undefined || value === field.fallback || value === "none" || value === false) return [];
        const message = `"${path[0]}" of "${endpoint.name}" has no effect with the middleware "${one.name}": ${why}`;
        return [problem("warning", "MQB_LINT_DEFEATED", [...endpoint.path, ...path], message, "use one of the two")];
      });
    }),
  );
}
