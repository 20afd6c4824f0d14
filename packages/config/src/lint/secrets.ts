import { formatPath, type Problem } from "@mqb/core";
import { memberOf } from "../fields/field.ts";
import { isSecretName } from "../redact/secret-names.ts";
import { passwordsIn } from "../redact/uri.ts";
import { isAmbiguous } from "../redact/user-info.ts";
import type { Component, Leaf, LintContext } from "./context.ts";
import { problem, type ValueOrigins } from "./lint.ts";

/** The configured values of a component that are or contain secrets. */
function credentialsOf(component: Component): Leaf[] {
  return component.leaves.filter(({ path, value, field }) => {
    if (typeof value !== "string" || value === "") return false;
    const name = path.findLast((step) => typeof step === "string") ?? "";
    // In a map of headers, only some are secret.
    if (field.isSecret) return path.length === 1 || typeof path[1] === "number" || isSecretName(name);
    return passwordsIn(value).some((password) => password !== "");
  });
}

/** Reports secrets that are stored in the configuration in plain text. */
export function plaintextSecret({ components }: LintContext, origins: ValueOrigins): Problem[] {
  return components.flatMap((component) =>
    credentialsOf(component).flatMap(({ path, value, field }) => {
      const at = [...component.path, ...path];
      if (/\$\{(?:env|file):[^}]*\}/.test(String(value)) || !origins.isLiteral(at)) return [];
      const name = formatPath(path);
      const what = field.isSecret
        ? `"${name}" of "${component.name}"`
        : `the password in "${name}" of "${component.name}"`;
      const hint = `write \${${variableFor(component, name)}} and set that variable`;
      return [problem("note", "MQB_LINT_PLAINTEXT_SECRET", at, `${what} is written in plain text`, hint)];
    }),
  );
}

function variableFor({ name }: Component, field: string): string {
  const last = field === "url" ? "password" : field;
  return `${name}_${last}`.toUpperCase().replace(/\W+/g, "_").replace(/_$/, "");
}

/** Rejects URL passwords with unencoded delimiters, which would be parsed as host and path. */
export function urlPassword({ components }: LintContext): Problem[] {
  return components.flatMap((component) =>
    component.leaves.flatMap(({ path, value, field }) => {
      if (typeof value !== "string" || field.isSecret || /\s/.test(value) || !isAmbiguous(value)) return [];
      const message = `the password in "${formatPath(path)}" of "${component.name}" contains an unencoded /, ? or #`;
      return [problem("error", "MQB_LINT_URL_PASSWORD", [...component.path, ...path], message, hintFor(component))];
    }),
  );
}

function hintFor({ field }: Component): string {
  const encode = "percent-encode it: / is %2F, ? is %3F, # is %23, @ is %40";
  return memberOf(field, "password") ? `${encode}; or use "password", which needs no encoding` : encode;
}
