import type { Problem } from "@mqb/core";
import { formatPath } from "@mqb/core";
import type { LintContext } from "./context.ts";
import { problem } from "./lint.ts";

const TOKEN = /(?<!\$)\$\{(?:payload|metadata|message|gen|env|now):[^}]*\}/;

const ENV_REFERENCE = /(?<!\$)\$\{env:[^}]*\}/;
const SECRET_REFERENCE = /(?<!\$)\$\{(?:env|file):[^}]*\}/;

/**
 * Reports template tokens in fields without `x-mqb-template`. A reference to a variable or secret file is an error,
 * because its literal text would become the password.
 */
export function template({ components }: LintContext): Problem[] {
  return components.flatMap((component) =>
    component.leaves.flatMap(({ path, value, field, annotations }) => {
      if (typeof value !== "string" || field.types.size === 0 || annotations["template"]) return [];
      const reference = (field.isSecret ? SECRET_REFERENCE : ENV_REFERENCE).exec(value)?.[0];
      const token = reference ?? TOKEN.exec(value)?.[0];
      if (token === undefined) return [];
      const name = path.length === 0 ? "" : `"${formatPath(path)}" of `;
      const at = [...component.path, ...path];
      if (reference !== undefined) {
        const variable = /^\$\{env:([A-Za-z_]\w*)\}$/.exec(reference)?.[1] ?? "NAME";
        const message = `${name}"${component.name}" contains ${reference}, which only templates and encryption keys support`;
        return [problem("error", "MQB_LINT_TEMPLATE", at, message, `write \${${variable}} for the variable`)];
      }
      const message = `${name}"${component.name}" contains ${token}, but the field is not a template, so it is used literally`;
      return [problem("warning", "MQB_LINT_TEMPLATE", at, message, "use a literal value")];
    }),
  );
}
