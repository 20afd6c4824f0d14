import { isMap } from "@mqb/core/plugin";
import { entriesOf, type SourceNode } from "../document/source-map.ts";
import type { Environment } from "../document/substitute.ts";
import { decode } from "../uri/encoding.ts";
import { isSecretOption, isSecretPair, isSecretVariable } from "./secret-names.ts";
import { passwordsIn } from "./uri.ts";

/**
 * The values of variables that have a secret name, or are used in secret fields and URL passwords. A server error may quote such a value without the
 * rest of the field.
 */
export function variableSecrets(document: unknown, root: SourceNode, environment: Environment): string[] {
  const own = ownVariables(document);
  const secrets = new Set<string>();
  const collect = (value: string, variables: Iterable<string>, isSecret: boolean): void => {
    const passwords = isSecret ? [value] : passwordsIn(value).flatMap((password) => [password, decode(password)]);
    for (const name of variables) {
      const text = environment[name] ?? own[name];
      if (text === undefined || text === "") continue;
      if (passwords.some((entry) => entry.includes(text) || entry.includes(decode(text)))) secrets.add(text);
      else if (isSecretVariable(name)) for (const part of secretParts(text)) secrets.add(part);
    }
  };
  const walk = (value: unknown, sourceNode: SourceNode | undefined, isSecret: boolean): void => {
    if (!sourceNode) return;
    if (typeof value === "string" && sourceNode.substitution)
      collect(value, sourceNode.substitution.variables, isSecret);
    for (const [key, item] of entriesOf(value)) {
      const isSecretMember = typeof key === "string" ? isSecretOption(key, item) : key === 1 && isSecretPair(value);
      walk(item, sourceNode.children.get(key), isSecret || isSecretMember);
    }
  };
  walk(document, root, false);
  return [...secrets];
}

/** Shorter values, such as `true` or `/hook`, occur in a URI by chance. */
const MIN_UNREFERENCED_LENGTH = 8;

/** The values of variables with a secret name that a URI refers to, or that a shell has already inserted into it. */
export function uriSecrets(uri: string, environment: Environment): string[] {
  const referenced = new Set(Array.from(uri.matchAll(/\$\{?(\w+)/g), ([, name]) => name));
  return Object.entries(environment).flatMap(([name, value = ""]) => {
    const isUsed = referenced.has(name) || (value.length >= MIN_UNREFERENCED_LENGTH && uri.includes(value));
    return isUsed && isSecretVariable(name) ? secretParts(value) : [];
  });
}

/** A secret, and its path if it is a URL: errors print a URL without its query, and servers quote only its path. */
export function secretParts(value: string): string[] {
  const path = /^(?:http|ws)s?:\/\/[^/?#]*\/([^?#]*)/i.exec(value)?.[1] ?? "";
  return [value, ...(path.length >= MIN_UNREFERENCED_LENGTH ? [path] : [])].filter((part) => part.length >= 4);
}

function ownVariables(document: unknown): Readonly<Record<string, string>> {
  const vars: Record<string, string> = Object.create(null);
  if (!isMap(document)) return vars;
  const written = document["env_vars"] ?? document["envVars"];
  if (isMap(written)) for (const [name, value] of Object.entries(written)) vars[name] = String(value);
  return vars;
}
