import { isMap } from "@mqb/core/plugin";

/** Configuration text from a file or a command-line argument. */
export interface SourceText {
  /** The name used in messages: the path as given, or `--config-str`. */
  readonly name: string;
  readonly text: string;
  readonly format: "yaml" | "json";
}

/** A configuration object, such as the export of `mqb.config.ts`. Variables are not substituted in it. */
export interface SourceValue {
  readonly name: string;
  readonly value: unknown;
}

/** A variable `MQB__A__B__C` that sets one value. */
export interface SourceVariable {
  readonly name: string;
  readonly variable: true;
}

export type Source = SourceText | SourceValue | SourceVariable;

/** A node of the source map: the position of a configuration value. Offsets are in UTF-16 code units. */
export interface SourceNode {
  readonly source: Source;
  /** The offset of the key, for map members. */
  readonly key?: number;
  readonly value: number;
  /** The end offset of the value. */
  readonly end?: number;
  readonly children: ReadonlyMap<string | number, SourceNode>;
  /** On the root only: values that are not part of the result, such as those of duplicate keys. */
  readonly discarded?: readonly SourceNode[];
  /** Set if the value contains substituted variables. The field's schema determines its type. */
  readonly substitution?: SubstitutedValue;
  /** Set if the member's key contains substituted variables. */
  readonly keySubstitution?: SubstitutedText;
}

/** A string with substituted variables. */
export interface SubstitutedText {
  /** The string after substitution. */
  readonly expanded: string;
  /** The string before substitution, without default values. */
  readonly written: string;
  readonly parts: readonly Substitution[];
}

/** A value with substituted variables. */
export interface SubstitutedValue extends SubstitutedText {
  /** Whether it is unquoted, and may therefore be a number, a boolean or null. */
  readonly plain: boolean;
  /** Names of the referenced variables. */
  readonly variables: readonly string[];
}

/** The replacement for one variable reference. */
export interface Substitution {
  readonly name: string;
  readonly text: string;
}

/** A position for display. Line and column start at 1, and are 0 for sources without text. */
export interface Location {
  readonly source: Source;
  readonly offset: number;
  readonly line: number;
  readonly column: number;
}

export type Path = readonly (string | number)[];

/** Source text with a line index for binary search. */
export interface IndexedText extends SourceText {
  /** The offset at which each line begins. */
  readonly lines: readonly number[];
}

export const NO_CHILDREN: ReadonlyMap<string | number, SourceNode> = new Map();

export function indexLines(source: SourceText): IndexedText {
  const lines = [0];
  for (let at = source.text.indexOf("\n"); at >= 0; at = source.text.indexOf("\n", at + 1)) lines.push(at + 1);
  return { ...source, lines };
}

/** The location of the key or value at `path`. A missing field is located at its closest existing ancestor. */
export function locate(root: SourceNode, path: Path, what: "key" | "value" = "key"): Location {
  const { sourceNode, found } = nearestNode(root, path);
  return locationAt(
    sourceNode.source,
    what === "value" && found ? sourceNode.value : (sourceNode.key ?? sourceNode.value),
  );
}

/** The node at `path`, or its closest existing ancestor. */
export function nearestNode(
  root: SourceNode,
  path: Path,
): { readonly sourceNode: SourceNode; readonly found: boolean } {
  let sourceNode = root;
  for (const part of path) {
    const child = sourceNode.children.get(part) ?? sourceNode.children.get(String(part));
    if (!child) return { sourceNode, found: false };
    sourceNode = child;
  }
  return { sourceNode, found: true };
}

/** A path for display, in which substituted keys appear as their variable references. */
export function pathAsWritten(root: SourceNode, path: Path, isPublic: (key: string) => boolean): Path {
  let sourceNode: SourceNode | undefined = root;
  return path.map((part) => {
    sourceNode = sourceNode?.children.get(part) ?? sourceNode?.children.get(String(part));
    return sourceNode?.keySubstitution && !isPublic(String(part)) ? sourceNode.keySubstitution.written : part;
  });
}

export function locationAt(source: Source, offset: number): Location {
  if (!isText(source)) return { source, offset: 0, line: 0, column: 0 };
  const { lines } = "lines" in source ? (source as IndexedText) : indexLines(source);
  let low = 0;
  let high = lines.length - 1;
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if (lines[middle]! <= offset) low = middle;
    else high = middle - 1;
  }
  return { source, offset, line: low + 1, column: offset - lines[low]! + 1 };
}

export function isText(source: Source): source is SourceText {
  return "text" in source;
}

/** The items of a list or the members of a map, each with its path segment. Other values have none. */
export function entriesOf(value: unknown): [string | number, unknown][] {
  if (Array.isArray(value)) return [...value.entries()];
  return isMap(value) ? Object.entries(value) : [];
}

/** The value at a path of an unvalidated document, or `undefined` if there is none. */
export function valueAt(document: unknown, path: Path): unknown {
  return path.reduce<unknown>((node, key) => {
    if (Array.isArray(node)) return node[Number(key)];
    return isMap(node) && Object.hasOwn(node, key) ? node[key] : undefined;
  }, document);
}
