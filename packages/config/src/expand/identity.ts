/**
 * The name of a copy's position, derived from what is read and where it goes. Fixtures pin the results, because a new name
 * makes a copy start over.
 * @module
 */

import { resolve } from "node:path";
import { isMap, isSecretName, type JsonSchema, jsonSchemaOf } from "@mqb/core/plugin";
import { copyPositionName } from "@mqb/sdk/unstable";
import { exactJson } from "../exact.ts";
import { redactUnambiguous } from "../redact/uri.ts";
import { effectsOf, validConfig } from "./declarations.ts";
import { replaceAt } from "./long-form.ts";
import { type Endpoint, type RouteTree, type Scope, type Step, stepsOf } from "./tree.ts";

/**
 * @param tree The route with its defaults, which may name a table or a topic.
 * @param written The same route without them.
 */
export function copyId(tree: RouteTree, written: RouteTree, baseDir: string, scope: Scope): string {
  const { service } = scope.registry;
  const servers: string[] = [];

  const identify = (endpoint: Endpoint, asWritten: Endpoint): unknown => {
    const { name, side, definition, children } = endpoint;
    const nested = children.map((child, index) => [
      identify(child.endpoint, asWritten.children[index]?.endpoint ?? child.endpoint),
      selectionOf(child.endpoint.steps, baseDir, scope),
    ]);

    const config = definition?.commands?.identity && validConfig(endpoint);
    const declared =
      config === undefined ? undefined : definition?.commands?.identity?.(config, { side, baseDir, service });
    const { server, ...resource } = declared ?? { options: writtenOptions(asWritten, baseDir) };
    if (server !== undefined) servers.push(server);

    return [scope.registry.endpoint(name)?.name ?? name, resource, nested];
  };

  const ends = [identify(tree.source, written.source), identify(tree.target, written.target)];
  return copyPositionName(canonicalJson([ends, selectionOf(stepsOf(tree), baseDir, scope)]), servers);
}

/** The steps that decide which messages are copied. One that declares no effects may do so too. */
function selectionOf(steps: readonly Step[], baseDir: string, scope: Scope): string[] {
  const selecting = steps.filter((step) => !step.definition?.effects || effectsOf(step, scope)?.selectsBy);

  const selections = selecting.map((step) => {
    const config = validConfig(step);
    const declared = config === undefined ? undefined : step.definition?.commands?.identity?.(config);
    return canonicalJson([scope.registry.middleware(step.name)?.name, declared ?? writtenOptions(step, baseDir)]);
  });
  return selections.sort();
}

/** Any option of a plugin without the hook may select other data, and two jobs that share a position would lose messages. */
function writtenOptions({ definition, config, children }: Endpoint | Step, baseDir: string): unknown {
  let own = config;
  for (const { at } of children) own = replaceAt(own, at, null);

  const options = withoutSecrets(own, definition && jsonSchemaOf(definition.schema)) ?? {};
  const hasPath = isMap(options) && typeof options["path"] === "string" && options["url"] == null;
  return hasPath ? { ...options, path: resolve(baseDir, String(options["path"])) } : options;
}

function withoutSecrets(value: unknown, schema: JsonSchema | undefined): unknown {
  if (typeof value === "string") return redactUnambiguous(value);
  if (Array.isArray(value)) return value.map((item) => withoutSecrets(item, undefined));
  if (!isMap(value)) return value;

  const visible = Object.entries(value).filter(([key]) => !isSecretName(key) && !schema?.properties?.[key]?.["secret"]);
  return Object.fromEntries(visible.map(([key, member]) => [key, withoutSecrets(member, schema?.properties?.[key])]));
}

/** JSON with sorted keys and without the members that are not set. */
export function canonicalJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join()}]`;
  if (!isMap(value)) return exactJson(value ?? null);

  const keys = Object.keys(value).filter((key) => value[key] != null);
  const members = keys.sort().map((key) => `${JSON.stringify(key)}:${canonicalJson(value[key])}`);
  return `{${members.join()}}`;
}
