import { formatPath, type Problem } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import { annotationOf, type LintContext } from "./context.ts";
import { problem, type ValueOrigins } from "./lint.ts";

/** Reports settings that apply only to the other side (`x-mqb-side`). */
export function otherSide({ components }: LintContext): Problem[] {
  return components.flatMap((component) => {
    const reported = new Set<string>();
    return component.leaves.flatMap(({ path, value, field, annotations }) => {
      const side = annotations["side"];
      const name = formatPath(path.slice(0, 1));
      if (side === undefined || side === component.side || value === field.fallback || reported.has(name)) return [];
      reported.add(name);
      const message = `"${name}" of "${component.name}" has no effect on an ${component.side}, only on an ${component.side === "input" ? "output" : "input"}`;
      return [problem("note", "MQB_LINT_OTHER_SIDE", [...component.path, ...path.slice(0, 1)], message, "remove it")];
    });
  });
}

/** Warns about endpoint settings that a middleware makes ineffective (`x-mqb-disables`). */
export function ineffectiveSetting({ endpoints }: LintContext): Problem[] {
  return endpoints.flatMap((endpoint) =>
    endpoint.middlewares.flatMap((middleware) => {
      const disables = annotationOf<Readonly<Record<string, string>>>(middleware, "disables") ?? {};
      return endpoint.leaves.flatMap(({ path, value, field }) => {
        const reason = path.length === 1 ? disables[String(path[0])] : undefined;
        if (reason === undefined || value === field.fallback || value === "none" || value === false) return [];
        const message = `"${path[0]}" of "${endpoint.name}" has no effect with the middleware "${middleware.name}": ${reason}`;
        return [problem("warning", "MQB_LINT_INEFFECTIVE", [...endpoint.path, ...path], message, "use one of the two")];
      });
    }),
  );
}

/** Rejects `null: {}`, because the endpoint has no options. */
export function nullWithOptions({ endpoints }: LintContext, origins: ValueOrigins): Problem[] {
  return (
    endpoints
      .filter((endpoint) => endpoint.name === "null" && endpoint.path.at(-1) === "null" && isMap(endpoint.written))
      // URIs always produce this form.
      .filter((endpoint) => origins.isLiteral(endpoint.path))
      .map(({ path, side }) =>
        problem("error", "MQB_LINT_NULL", path, `"null" takes no value, not even {}`, `write ${side}: null`),
      )
  );
}
