/**
 * Gives the templates and expressions of a short route their meaning in the long form: `topic` becomes the key under which the
 * source stores it, which no sender can set, a key such as `id` becomes `${payload:id}`, and expressions become `lenient`.
 * @module
 */

import type { Path } from "@mqb/core";
import { isMap, isMqbError } from "@mqb/core/plugin";
import { mapTokens } from "@mqb/sdk/unstable";
import { valueAt } from "../document/source-map.ts";
import { configErrors } from "../errors.ts";
import { entryOf, type Field, memberOf, membersOf } from "../fields/field.ts";
import { createSchemas } from "../fields/schemas.ts";
import { findMisspelledToken, metadataKeysIn, type ShortNames, shortNamesOf, without } from "../fields/short-names.ts";
import { capabilitiesOf, effectsOf } from "./declarations.ts";
import { sourceDefaults } from "./defaults.ts";
import type { Flags } from "./flags.ts";
import { withPosition } from "./position.ts";
import { type Endpoint, LocatedError, located, optionsOf, type RouteTree, type Scope, type Step } from "./tree.ts";

/** The short names that users also write without `meta.`. Others, such as `timestamp`, are common fields of a payload. */
const CONFUSED_NAMES = ["topic", "subject", "routing_key", "key", "partition", "offset"];

/** Resolves the short names in all endpoints and steps. A key that a step sets keeps its name from there on. */
export function resolveShortNames(tree: RouteTree, flags: Flags, scope: Scope): { tree: RouteTree; notices: string[] } {
  const resolver = new Resolver(scope);
  const ofSource = namesOfSource(tree, flags, scope);

  const source = resolver.endpoint(tree.source, ofSource);
  const afterSource = resolver.namesAfter(source.steps, ofSource);
  const steps = resolver.steps(tree.steps, afterSource);
  const afterSteps = resolver.namesAfter(steps, afterSource);
  const handler = withResolvedKey(tree.handler, afterSteps);
  const target = resolver.endpoint(tree.target, afterSteps);

  // A dead letter may not have passed the step that sets a key, and would then have a sender's value.
  const deadLetter = tree.deadLetter && resolver.endpoint(tree.deadLetter, ofSource);

  return { tree: { ...tree, source, steps, handler, target, deadLetter }, notices: [...resolver.notices] };
}

function withResolvedKey(handler: unknown, names: ShortNames): unknown {
  if (!isMap(handler) || typeof handler["key"] !== "string") return handler;

  const key = resolveTemplate(handler["key"], names, ["handler", "key"], { template: true });
  return key === handler["key"] ? handler : { ...handler, key };
}

/** Returns none for an invalid source, which a later stage reports. */
function namesOfSource(tree: RouteTree, flags: Flags, scope: Scope): ShortNames {
  // The target still has its short names, and what a name means must not depend on it.
  const definition = scope.registry.endpoint("null")?.definition;
  const target = { ...tree.target, name: "null", definition, config: {}, children: [], steps: [] };

  try {
    const draft = { ...tree, target, source: sourceDefaults({ ...tree, target }, flags, scope).source };
    // A source may be valid only with a position. Any name will do, and a route's comes with a store.
    const positioned = located([], () => withPosition(draft, draft, { ...flags, route: scope.route }, ".", scope));
    const source = { ...positioned.source, steps: [] };
    // Some options are valid only in a drain, and others only outside one.
    return shortNamesOf(source.name, capabilitiesOf(source, true, scope) ?? capabilitiesOf(source, false, scope) ?? {});
  } catch (error) {
    if (error instanceof LocatedError) return new Map();
    throw error;
  }
}

class Resolver {
  readonly notices = new Set<string>();
  private readonly schemas = createSchemas();
  private readonly scope: Scope;

  constructor(scope: Scope) {
    this.scope = scope;
  }

  endpoint(endpoint: Endpoint, names: ShortNames): Endpoint {
    const steps = this.steps(endpoint.steps, names);
    const visible = endpoint.side === "output" ? this.namesAfter(steps, names) : names;
    return { ...this.component(endpoint, visible), steps };
  }

  steps(written: readonly Step[], names: ShortNames): Step[] {
    return written.map((step, index) => this.component(step, this.namesAfter(written.slice(0, index), names)));
  }

  namesAfter(steps: readonly Step[], names: ShortNames): ShortNames {
    const written = steps.flatMap((step) => Object.keys(effectsOf(step, this.scope)?.writes ?? {}));
    return without(names, metadataKeysIn(written));
  }

  private component<Node extends Endpoint | Step>(node: Node, names: ShortNames): Node {
    if (!node.definition) return node;

    const field = this.schemas.field(node.definition.schema);
    let hasExpression = false;
    let config = mapStrings(node.config, field, [], {}, (text, path, annotations) => {
      if (annotations["metadata-key"]) return names.get(text) ?? text;
      if (isFieldName(text, annotations)) return fieldTemplate(text, [...node.configPath, ...path]);
      if (!annotations["expression"]) return resolveTemplate(text, names, [...node.configPath, ...path], annotations);

      hasExpression = true;
      return this.expression(text, names);
    });
    if (hasExpression && isMap(config) && membersOf(field).includes("lenient")) config = { lenient: true, ...config };

    const children = node.children.map(({ at, endpoint }) => ({
      at,
      endpoint: this.endpoint(endpoint, without(names, requestKeys(node, at))),
    }));
    return { ...node, config, children };
  }

  /** Leaves an invalid expression for validation to report. */
  private expression(source: string, names: ShortNames): string {
    const compiler = this.scope.registry.service("expressions");
    if (!compiler || names.size === 0) return source;

    try {
      const parts = compiler.reads(source, { lenient: true });
      for (const name of CONFUSED_NAMES) {
        if (names.has(name) && parts.includes(`payload:${name}`))
          this.notices.add(
            `"${name}" in an expression is a field of the payload; the source's ${name} is meta.${name}`,
          );
      }
      return compiler.renameMetadata(source, (key) => names.get(key));
    } catch (error) {
      if (isMqbError(error)) return source;
      throw error;
    }
  }
}

/** The keys that an option `metadata` next to a nested endpoint sets on the requests to it, as in a lookup. */
function requestKeys(node: Endpoint | Step, at: Path): string[] {
  const metadata = valueAt(optionsOf(node), [...at.slice(0, -1), "metadata"]);
  return isMap(metadata) ? Object.keys(metadata) : [];
}

type Annotations = Field["annotations"];

/** Whether the value of a key is a bare name. As a constant, it would give every message the same key. */
function isFieldName(text: string, annotations: Annotations): boolean {
  return annotations["field-name"] === true && text !== "" && !text.includes("${");
}

/** @throws A `LocatedError` for several names, which only an option that accepts a list can compare individually. */
function fieldTemplate(name: string, path: Path): string {
  const tokens = name.split(",").map((field) => `\${payload:${field.trim()}}`);
  if (tokens.length === 1) return tokens[0]!;

  const message = `"${name}" names several fields, but this option takes one`;
  const hint = `join them in a template, such as ${tokens.join("_")}`;
  throw new LocatedError(path, configErrors.SHORT_FORM({ message }, { hint }));
}

/** `${header:topic}` is the way to a header that a short name hides. */
function resolveTemplate(text: string, names: ShortNames, path: Path, annotations: Annotations): string {
  const resolved = mapTokens(text, (token) => {
    if (token.namespace === "header") return { ...token, namespace: "metadata" };

    const key = token.namespace === "metadata" ? names.get(token.selector) : undefined;
    return key === undefined ? undefined : { ...token, selector: key };
  });

  const misspelled = annotations["template"] ? findMisspelledToken(resolved) : undefined;
  if (misspelled) throw new LocatedError(path, configErrors.MISSPELLED_TOKEN(misspelled));
  return resolved;
}

/** Maps the strings of a configuration, except those of nested endpoints. A member inherits the annotations of its option. */
function mapStrings(
  value: unknown,
  field: Field | undefined,
  path: Path,
  inherited: Annotations,
  map: (text: string, path: Path, annotations: Annotations) => string,
): unknown {
  if (!field || field.annotations["endpoint"] !== undefined) return value;

  const annotations = { ...inherited, ...field.annotations };
  if (typeof value === "string") {
    if (!isFieldName(value, annotations) || !field.types.has("array")) return map(value, path, annotations);

    // The option accepts a list, so `a,b` is short for `[a, b]`.
    const names = value.split(",").map((name) => name.trim());
    return mapStrings(names, field, path, inherited, map);
  }

  // The annotations of the root describe its string shorthand, as in `filter: EXPRESSION`, and not its options.
  const passed = path.length === 0 ? {} : annotations;
  if (Array.isArray(value))
    return value.map((item, index) => mapStrings(item, entryOf(field, index), [...path, index], passed, map));
  if (!isMap(value)) return value;

  const members = Object.entries(value).map(
    ([name, member]) => [name, mapStrings(member, memberOf(field, name), [...path, name], passed, map)] as const,
  );
  // A configuration in code may hold an instance of a class, which a copy would break.
  return members.every(([name, member]) => member === value[name]) ? value : Object.fromEntries(members);
}
