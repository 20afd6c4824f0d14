import { parseInteger } from "../exact.ts";
import { isSecretName } from "../redact/secret-names.ts";
import type { DeferredText } from "./deferred.ts";
import type { TextMap, TextNode, TextPair } from "./nodes.ts";
import type { DocumentProblem } from "./problem.ts";
import { isRoute } from "./routes.ts";
import {
  type IndexedText,
  locationAt,
  NO_CHILDREN,
  type Path,
  type SourceNode,
  type SubstitutedText,
  type Substitution,
} from "./source-map.ts";
import { substitute, withoutDefaults } from "./substitute.ts";
import { unmarkText } from "./verbatim.ts";

export interface ConvertOptions {
  /** Returns the value of a variable. */
  readonly lookup: (name: string) => string | undefined;
  /** Whether a variable comes from `env_vars`. */
  readonly isInDocument: (name: string) => boolean;
  /** Set if variable references were replaced by placeholders before parsing. */
  readonly deferred?: DeferredText;
}

export interface Converted {
  readonly value: unknown;
  readonly sourceNode: SourceNode;
  readonly problems: readonly DocumentProblem[];
  /** Names of all referenced variables. */
  readonly variables: ReadonlySet<string>;
  /** A size or depth limit was exceeded, so the source map is incomplete. */
  readonly limitExceeded: boolean;
}

/** Limits alias expansion ("billion laughs"). */
const MAX_VALUES = 100_000;
const MAX_DEPTH = 100;
const INTEGER = /^(?:[-+]?\d+|0o[0-7]+|0x[\da-fA-F]+)$/;

/**
 * Converts parsed nodes to plain values with a source map and substitutes variables. A substituted value remains a
 * string until its field's schema determines the type.
 */
export function convert(root: TextNode | undefined, source: IndexedText, options: ConvertOptions): Converted {
  const conversion = new Conversion(source, options);
  const { value, sourceNode: rootNode } = conversion.node(root, 0, [], []);
  const { discarded } = conversion;
  const sourceNode = discarded.length === 0 ? rootNode : { ...rootNode, discarded };
  return {
    value,
    sourceNode,
    problems: conversion.problems,
    variables: conversion.variables,
    limitExceeded: conversion.limitExceeded,
  };
}

interface LocatedValue {
  readonly value: unknown;
  readonly sourceNode: SourceNode;
}

class Conversion {
  readonly problems: DocumentProblem[] = [];
  readonly variables = new Set<string>();
  private readonly source: IndexedText;
  private readonly options: ConvertOptions;
  private values = 0;
  readonly discarded: SourceNode[] = [];
  limitExceeded = false;

  constructor(source: IndexedText, options: ConvertOptions) {
    this.source = source;
    this.options = options;
  }

  /** `fallbackOffset` is the fallback offset for an omitted value; `ancestors` holds the ancestors of the node. */
  node(node: TextNode | undefined, fallbackOffset: number, path: Path, ancestors: readonly TextNode[]): LocatedValue {
    const offset = node?.start === undefined ? fallbackOffset : this.origin(node.start);
    const end = node?.end === undefined ? undefined : this.origin(node.end);
    const leaf = (value: unknown): LocatedValue => ({ value, sourceNode: this.locate(offset, end, NO_CHILDREN) });
    this.values += 1;
    if (this.limitExceeded || this.values > MAX_VALUES || ancestors.length > MAX_DEPTH) {
      this.exceedLimit(offset, path, ancestors.length > MAX_DEPTH);
      return leaf(null);
    }
    if (node?.kind === "alias") {
      const { target } = node;
      if (target === undefined) {
        // Omit the alias name: it may be a secret that starts with *.
        const hint = "define the anchor before its aliases, or quote a value that starts with *";
        this.report("MQB_CONFIG_SYNTAX", offset, path, "the alias refers to an undefined anchor", hint);
        return leaf(null);
      }
      if (ancestors.includes(target)) {
        this.report("MQB_CONFIG_LIMIT_EXCEEDED", offset, path, "an alias refers to its own ancestor");
        return leaf(null);
      }
      return this.node(target, offset, path, ancestors);
    }
    if (node?.kind === "map") {
      const { value, children } = this.map(node, offset, path, [...ancestors, node]);
      return { value, sourceNode: this.locate(offset, end, children) };
    }
    if (node?.kind === "list") {
      const items: LocatedValue[] = [];
      for (const item of node.items) {
        if (this.limitExceeded) break;
        items.push(this.node(item, offset, [...path, items.length], [...ancestors, node]));
      }
      const children = new Map<string | number, SourceNode>(items.map((item, index) => [index, item.sourceNode]));
      return { value: items.map((item) => item.value), sourceNode: this.locate(offset, end, children) };
    }
    if (!node) return leaf(null);
    if (typeof node.value === "number") return leaf(exactNumber(node.value, node.text));
    if (typeof node.value !== "string") return leaf(isPlainValue(node.value) ? node.value : node.text);
    const { text, used, written } = this.expand(node.value, offset, path);
    if (used.length === 0) return leaf(text);
    const variables = [...new Set(used.map(({ name }) => name))];
    const substitution = {
      plain: node.isPlain,
      variables,
      expanded: unmarkText(text),
      written: withoutDefaults(written),
      parts: used,
    };
    return { value: text, sourceNode: { ...this.locate(offset, end, NO_CHILDREN), substitution } };
  }

  private locate(value: number, end: number | undefined, children: SourceNode["children"]): SourceNode {
    const { source } = this;
    return end === undefined ? { source, value, children } : { source, value, end, children };
  }

  private exceedLimit(offset: number, path: Path, tooDeep: boolean): void {
    if (this.limitExceeded) return;
    this.limitExceeded = true;
    const what = tooDeep ? `values are nested more than ${MAX_DEPTH} deep` : `there are more than ${MAX_VALUES} values`;
    this.report("MQB_CONFIG_LIMIT_EXCEEDED", offset, path, what, "anchors and aliases count each time they are used");
  }

  private map(
    { pairs }: TextMap,
    offset: number,
    path: Path,
    ancestors: readonly TextNode[],
  ): { value: Record<string, unknown>; children: Map<string | number, SourceNode> } {
    const value: Record<string, unknown> = {};
    const children = new Map<string | number, SourceNode>();
    const merged: LocatedValue[] = [];
    for (const pair of pairs) {
      if (this.limitExceeded) break;
      const keyOffset = pair.key?.start === undefined ? offset : this.origin(pair.key.start);
      if (isMergeKey(pair)) {
        merged.push(...this.merged(pair, keyOffset, path, ancestors));
        continue;
      }
      const found = this.key(pair.key, keyOffset, path);
      const key = found?.key;
      const item = this.node(pair.value, keyOffset, key === undefined ? path : [...path, key], ancestors);
      if (found === undefined || key === undefined) {
        this.discarded.push(item.sourceNode);
        continue;
      }
      if (Object.hasOwn(value, key)) {
        this.discarded.push(item.sourceNode);
        const displayKey = found.substitution?.written ?? key;
        this.reportDuplicate(path, displayKey, item.value, keyOffset, children.get(key)!.key!);
        continue;
      }
      value[key] = item.value;
      const { substitution } = found;
      children.set(key, {
        ...item.sourceNode,
        key: keyOffset,
        ...(substitution ? { keySubstitution: substitution } : {}),
      });
    }
    for (const mergedMap of merged) {
      for (const [key, item] of Object.entries(mergedMap.value as Record<string, unknown>)) {
        if (Object.hasOwn(value, key)) {
          this.discarded.push(mergedMap.sourceNode.children.get(key)!);
          continue;
        }
        value[key] = item;
        children.set(key, mergedMap.sourceNode.children.get(key)!);
      }
    }
    return { value, children };
  }

  private reportDuplicate(path: Path, key: string, value: unknown, offset: number, firstOffset: number): void {
    const { line } = locationAt(this.source, firstOffset);
    const isRouteKey = isRouteAt(path, value);
    const message = isRouteKey
      ? `the route "${key}" is written twice, first on line ${line}`
      : `the key "${key}" is written twice in one map, first on line ${line}`;
    const hint = `${isRouteKey ? "rename" : "remove"} one of them`;
    this.report("MQB_CONFIG_DUPLICATE_KEY", offset, [...path, key], message, hint);
  }

  /** The maps merged by `<<`. Earlier maps take precedence over later ones, and the map's own keys over all of them. */
  private merged({ value }: TextPair, offset: number, path: Path, ancestors: readonly TextNode[]): LocatedValue[] {
    const nodes = value?.kind === "list" ? value.items : [value];
    const maps: LocatedValue[] = [];
    for (const node of nodes) {
      if (this.limitExceeded) break;
      const located = this.node(node, offset, [...path, "<<"], ancestors);
      if (typeof located.value === "object" && located.value !== null && !Array.isArray(located.value))
        maps.push(located);
      else if (!this.limitExceeded) {
        this.discarded.push(located.sourceNode);
        this.report("MQB_CONFIG_TYPE", offset, [...path, "<<"], "<< takes a map, or a list of maps");
      }
    }
    return maps;
  }

  private key(
    node: TextNode | undefined,
    offset: number,
    path: Path,
  ): { readonly key: string; readonly substitution?: SubstitutedText } | undefined {
    if (!node) return { key: "null" };
    if (node.kind !== "scalar") {
      this.report("MQB_CONFIG_TYPE", offset, path, "a key must be a plain value, not a list or a map");
      return undefined;
    }
    const { text, used, written } = this.expand(node.text, offset, path);
    const key = unmarkText(text) || (node.value === null ? "null" : node.text);
    if (key !== "__proto__")
      return used.length === 0
        ? { key }
        : { key, substitution: { expanded: key, written: withoutDefaults(written), parts: used } };
    this.report("MQB_CONFIG_TYPE", offset, path, "a key cannot be called __proto__");
    return undefined;
  }

  private expand(
    text: string,
    offset: number,
    path: Path,
  ): { text: string; used: readonly Substitution[]; written: string } {
    const { deferred, lookup, isInDocument } = this.options;
    const written = deferred?.restore(text) ?? text;
    if (!written.includes("$")) return { text: written, used: [], written };
    const isSecret = isSecretName(String(path.findLast((key) => typeof key === "string")));
    const { text: result, used, unknown } = substitute(written, lookup, { isSecret, isInDocument });
    for (const { name } of used) this.variables.add(name);
    for (const name of unknown) {
      this.variables.add(name);
      this.problems.push({
        level: "warning",
        code: "MQB_CONFIG_VARIABLE",
        path,
        message: `the variable ${name} is not set, so \${${name}} is used literally`,
        hint: `set it, or give a default: \${${name}:-…}`,
        at: locationAt(this.source, offset),
      });
    }
    return { text: result, used, written };
  }

  private origin(offset: number): number {
    return this.options.deferred?.origin(offset) ?? offset;
  }

  private report(code: string, offset: number, path: Path, message: string, hint?: string): void {
    const at = locationAt(this.source, offset);
    this.problems.push({ level: "error", code, path, message, at, ...(hint === undefined ? {} : { hint }) });
  }
}

/** A route at the top level or under `routes`. */
function isRouteAt(path: Path, value: unknown): boolean {
  const isRoutePosition = path.length === 0 || path.at(-1) === "routes" || (path.length === 1 && path[0] === "config");
  return isRoutePosition && isRoute(value);
}

function isMergeKey({ key }: TextPair): boolean {
  return key?.kind === "scalar" && key.text === "<<" && !key.isQuoted;
}

function isPlainValue(value: unknown): boolean {
  return value === null || typeof value === "boolean";
}

/** Parses large integers as bigints so that no digit is lost. */
function exactNumber(value: number, written: string): number | bigint {
  if (Number.isSafeInteger(value) || !INTEGER.test(written)) return value;
  return parseInteger(written);
}
