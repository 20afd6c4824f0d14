import { isMap } from "@mqb/core/plugin";
import type { SourceNode } from "../document/source-map.ts";
import type { Environment } from "../environment.ts";
import { isSecretName, isSecretPair } from "./secret-names.ts";
import { passwordsIn } from "./uri.ts";

/**
 * The values of variables used in secret fields and URL passwords. A server error may quote such a value without the
 * rest of the field.
 */
export function variableSecrets(document: unknown, root: SourceNode, environment: Environment): string[] {
  const own = ownVariables(document);
  const secrets = new Set<string>();
  const walk = (value: unknown, sourceNode: SourceNode | undefined, isSecret: boolean): void => {
    if (!sourceNode) return;
    if (typeof value === "string") {
      if (!sourceNode.substitution) return;
      const passwords = isSecret ? [value] : passwordsIn(value);
      for (const name of sourceNode.substitution.variables) {
        const text = environment[name] ?? own[name];
        if (text !== undefined && text !== "" && passwords.some((entry) => entry.includes(text))) secrets.add(text);
      }
    } else if (Array.isArray(value)) {
      for (const [index, item] of value.entries())
        walk(item, sourceNode.children.get(index), isSecret || (index === 1 && isSecretPair(value)));
    } else if (isMap(value)) {
      for (const [key, item] of Object.entries(value))
        walk(item, sourceNode.children.get(key), isSecret || isSecretName(key));
    }
  };
  walk(document, root, false);
  return [...secrets];
}

function ownVariables(document: unknown): Readonly<Record<string, string>> {
  const vars: Record<string, string> = Object.create(null);
  if (!isMap(document)) return vars;
  const written = document["env_vars"] ?? document["envVars"];
  if (isMap(written)) for (const [name, value] of Object.entries(written)) vars[name] = String(value);
  return vars;
}
