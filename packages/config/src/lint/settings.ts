import { formatPath, type Problem } from "@mqb/core";
import { isMap, type Side } from "@mqb/core/plugin";
import { configErrors } from "../errors.ts";
import { type Field, membersOf } from "../fields/field.ts";
import { declaredHint, withDescribe } from "../fields/option-hint.ts";
import { findPlaceholder, isDestination, placeholderHint } from "../fields/placeholder.ts";
import { findMisspelledToken } from "../fields/short-names.ts";
import { optionsOf } from "../fields/similar-options.ts";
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
      const message = `"${name}" of "${component.name}" has no effect ${component.side === "input" ? "on a source, only on a target" : "on a target, only on a source"}`;
      const hint = withDescribe(declaredHint(name, component.field) ?? "remove it", component.name);
      return [problem("note", "MQB_LINT_OTHER_SIDE", [...component.path, ...path.slice(0, 1)], message, hint)];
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
        const message = `"${path[0]}" of "${endpoint.name}" has no effect with the step "${middleware.name}": ${reason}`;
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

const TOKEN = /(?<!\$)\$\{(?:payload|metadata|message|gen|env|now):[^}]*\}/;

const SECRET_REFERENCE = /(?<!\$)\$\{(?:env|file):[^}]*\}/;

/**
 * Reports template tokens in fields without `x-mqb-template`. A reference to a variable or secret file is an error,
 * because its literal text would become the password.
 */
export function template({ components }: LintContext): Problem[] {
  return components.flatMap((component) =>
    component.leaves.flatMap(({ path, value, field, annotations }) => {
      if (typeof value !== "string" || field.types.size === 0 || annotations["template"]) return [];
      const reference = SECRET_REFERENCE.exec(value)?.[0];
      const token = reference ?? TOKEN.exec(value)?.[0];
      if (token === undefined) return [];
      const name = path.length === 0 ? "" : `"${formatPath(path)}" of `;
      const at = [...component.path, ...path];
      if (reference !== undefined) {
        const variable = /^\$\{env:([A-Za-z_]\w*)\}$/.exec(reference)?.[1] ?? "NAME";
        const [shown, users] = reference.startsWith("${file:")
          ? ["${file:…}", "configuration files and encryption keys"]
          : [reference, "templates and encryption keys"];
        const message = `${name}"${component.name}" contains ${shown}, which only ${users} support`;
        return [problem("error", "MQB_LINT_TEMPLATE", at, message, `write \${${variable}} for the variable`)];
      }
      const message = `${name}"${component.name}" contains ${token}, but the field is not a template, so it is used literally`;
      return [problem("warning", "MQB_LINT_TEMPLATE", at, message, templateHint(component.field, component.side))];
    }),
  );
}

/** A token in the wrong option usually belongs in a neighboring one. */
function templateHint(shape: Field, side: Side): string {
  const templates = optionsOf(shape).filter(
    (option) => option.field.annotations["template"] && (option.side ?? side) === side,
  );
  if (side === "input" || templates.length === 0) return "use a literal value";
  return `use a literal value, or an option that is a template: ${templates.map(({ name }) => name).join(", ")}`;
}

/** Warns about `{field}` in a destination, which is used literally. */
export function placeholder({ components }: LintContext): Problem[] {
  return components.flatMap((component) =>
    component.leaves.flatMap(({ path, value, field }) => {
      if (typeof value !== "string" || !isDestination(field, path, component.side, !("endpoint" in component)))
        return [];
      const found = findPlaceholder(value);
      if (!found) return [];
      const hint = placeholderHint(found, field, membersOf(component.field).includes("partition_by"));
      const message = `${found.text} in "${formatPath(path) || component.name}" is not a template, so it is used literally`;
      const level = field.annotations["literal-braces"] ? "note" : "warning";
      return [problem(level, "MQB_LINT_PLACEHOLDER", [...component.path, ...path], message, hint)];
    }),
  );
}

/** Warns about `${field:id}` in a template, which is used literally. */
export function misspelledToken({ components }: LintContext): Problem[] {
  return components.flatMap((component) =>
    component.leaves.flatMap(({ path, value, annotations }) => {
      const misspelled = annotations["template"] !== undefined && findMisspelledToken(String(value));
      if (!misspelled) return [];

      const { message, hint } = configErrors.MISSPELLED_TOKEN(misspelled);
      return [problem("warning", "MQB_LINT_PLACEHOLDER", [...component.path, ...path], message, hint)];
    }),
  );
}
