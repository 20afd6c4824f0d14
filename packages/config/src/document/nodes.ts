import { type Document, isAlias, isCollection, isMap, isPair, isScalar, isSeq, type Node, Scalar } from "yaml";

/**
 * A parsed document before variable substitution. `start` and `end` are UTF-16 offsets of the value including its
 * quotes; an omitted value has none.
 */
export type TextNode = TextScalar | TextMap | TextList | TextAlias;

interface Span {
  readonly start?: number;
  readonly end?: number;
}

export interface TextScalar extends Span {
  readonly kind: "scalar";
  /** The YAML 1.2 value: a string, number, boolean, null, or the result of a tag. */
  readonly value: unknown;
  /** The source text, with quotes and escapes resolved. */
  readonly text: string;
  /** Whether the scalar is unquoted. */
  readonly isPlain: boolean;
  readonly isQuoted: boolean;
}

export interface TextMap extends Span {
  readonly kind: "map";
  readonly pairs: readonly TextPair[];
}

export interface TextPair {
  readonly key: TextNode | undefined;
  readonly value: TextNode | undefined;
}

export interface TextList extends Span {
  readonly kind: "list";
  readonly items: readonly (TextNode | undefined)[];
}

export interface TextAlias extends Span {
  readonly kind: "alias";
  /** The closest preceding node with that anchor. */
  readonly target: TextNode | undefined;
}

/** Deeper nodes are not visited, which bounds the call stack. The conversion rejects them. */
const MAX_VISITED_DEPTH = 102;

/** Converts a YAML document to nodes with resolved aliases. */
export function nodesOf(document: Document.Parsed): TextNode | undefined {
  return nodeOf(document.contents, 0, new Map());
}

function nodeOf(node: unknown, depth: number, anchors: Map<string, TextNode>): TextNode | undefined {
  const range = (node as Node | null | undefined)?.range;
  const span = range ? { start: range[0], end: range[1] } : {};
  if (isAlias(node)) return { kind: "alias", target: anchors.get(node.source), ...span };
  // Register the anchor first, so that an alias inside the node resolves to it.
  const withAnchor = <T extends TextNode>(anchored: T): T => {
    if ((isCollection(node) || isScalar(node)) && node.anchor !== undefined) anchors.set(node.anchor, anchored);
    return anchored;
  };
  const childOf = (child: unknown): TextNode | undefined => nodeOf(child, depth + 1, anchors);
  const children: unknown[] = isCollection(node) && depth <= MAX_VISITED_DEPTH ? node.items : [];
  if (isMap(node)) {
    const pairs: TextPair[] = [];
    const map = withAnchor({ kind: "map", pairs, ...span });
    for (const pair of children) if (isPair(pair)) pairs.push({ key: childOf(pair.key), value: childOf(pair.value) });
    return map;
  }
  if (isSeq(node)) {
    const items: (TextNode | undefined)[] = [];
    const list = withAnchor({ kind: "list", items, ...span });
    for (const item of children) items.push(childOf(item));
    return list;
  }
  if (!isScalar(node)) return undefined;
  const { value, source, type } = node;
  const isQuoted = type === Scalar.QUOTE_DOUBLE || type === Scalar.QUOTE_SINGLE;
  const text = typeof value === "string" ? value : (source ?? String(value ?? ""));
  return withAnchor({ kind: "scalar", value, text, isPlain: type === Scalar.PLAIN, isQuoted, ...span });
}
