import { CST, Lexer } from "yaml";
import type { CheckedConfiguration } from "../check.ts";
import { textLeaves } from "../document/excerpt.ts";
import type { Configuration } from "../document/load.ts";
import { isText, nearestNode, type Path, pathAsWritten, type SourceNode, valueAt } from "../document/source-map.ts";
import { listValues } from "../show.ts";
import type { Redactor } from "./redactor.ts";
import { isSecretVariable, mayBeSecretName } from "./secret-names.ts";

export interface MaskedSource {
  /** The text with its comments, references and line numbers. */
  readonly text: string;
  /** Whether a secret was replaced with `***`, so that the text must not replace the file. */
  readonly isMasked: boolean;
  /** The variables that its values use, masked as in `listValues`. */
  readonly variables: Readonly<Record<string, string>>;
}

/** A scalar of the text. `value` and `shown` are absent if another source overrides it. */
interface Scalar {
  readonly raw: string;
  readonly node: SourceNode;
  readonly isSecret: boolean;
  readonly value?: string;
  readonly shown?: string;
}

const MASK = "***";
const QUOTED_MASK = `"${MASK}"`;
const REFERENCE =
  /\$\$|\$\{([A-Za-z_]\w*)(?::-([^}]*))?\}|\$\{(?:env|file|payload|metadata|message|header|gen):[^}]*\}|\$([A-Za-z_]\w*)/g;
/** What can surround the references of a secret field without being a secret. */
const PUBLIC_REMAINDER = /^["']?(?:Bearer|Basic)?[\s:/_-]*["']?$/i;
/** A key whose value, a block scalar or a collection, starts on the next line. */
const BLOCK_START = /^(?:- )?["']?([\w-]+)["']?:\s*(?:[|>[{][\d+-]*\s*)?(?:#.*)?$/;

/**
 * Returns the text of a configuration's main source, with its literal secrets masked. Returns `undefined` if the source
 * is not text, or has errors that could hide a secret from the parser.
 */
export function maskSource(
  configuration: Configuration,
  checked: CheckedConfiguration,
  redactor: Redactor,
): MaskedSource | undefined {
  const [root] = configuration.sourceMaps;
  if (!root || !isText(root.source) || configuration.problems.some(({ level }) => level === "error")) return undefined;
  const original = root.source.text;
  const scalars = scalarsOf(original, root, configuration, checked, redactor);
  const replacements = new Map<number, string>();
  // An alias repeats a scalar, and one secret use is enough.
  for (const scalar of scalars.toSorted((a, b) => Number(a.isSecret) - Number(b.isSecret))) {
    const masked = maskScalar(scalar, redactor);
    if (masked !== scalar.raw || !replacements.has(scalar.node.value)) replacements.set(scalar.node.value, masked);
  }
  let text = "";
  let from = 0;
  for (const { start, end } of textLeaves(root).sort((a, b) => a.start - b.start)) {
    if (start < from || end <= start) continue;
    // A scalar without a path was discarded, as the value of a duplicate key is.
    const raw = original.slice(start, end);
    const masked = replacements.get(start) ?? QUOTED_MASK;
    const lostLines = "\n".repeat(Math.max(0, raw.split("\n").length - masked.split("\n").length));
    text += maskBetweenValues(original.slice(from, start), redactor) + masked + lostLines;
    from = end;
  }
  text += maskBetweenValues(original.slice(from), redactor);
  return { text, isMasked: text !== original, variables: variablesOf(scalars) };
}

/** Masks the comments of a YAML text and keeps its lines. No rule can recognize a secret in prose. */
export function withoutComments(text: string): string {
  const markers: readonly string[] = [CST.DOCUMENT, CST.FLOW_END, CST.SCALAR];
  let result = "";
  let previous = "";
  for (const token of new Lexer().lex(text)) {
    if (previous !== CST.SCALAR && token.startsWith("#")) result += `# ${MASK}`;
    else if (!markers.includes(token)) result += token;
    previous = token;
  }
  return result;
}

function scalarsOf(
  text: string,
  root: SourceNode,
  configuration: Configuration,
  checked: CheckedConfiguration,
  redactor: Redactor,
): Scalar[] {
  const keyOf = (path: Path): string => JSON.stringify(path.map(String));
  const values = new Map(listValues(configuration, checked).map((value) => [keyOf(value.path), value]));
  const visit = (node: SourceNode, path: Path): Scalar[] => {
    if (node.children.size > 0) return [...node.children].flatMap(([key, child]) => visit(child, [...path, key]));
    if (node.end === undefined) return [];
    const listed = values.get(keyOf(path)) ?? values.get(keyOf(pathAsWritten(root, path, () => false)));
    const scalar = { raw: text.slice(node.value, node.end), node, isSecret: listed?.secret ?? true };
    if (!listed || nearestNode(configuration.sourceMap, path).sourceNode.source !== node.source) return [scalar];
    const value = valueAt(configuration.document, path) ?? null;
    const shown = redactor.json(listed.value);
    // Only a string can be a mask; other values are listed after their conversion to the field's type.
    return [{ ...scalar, value: String(value), shown: String(typeof shown === "string" ? shown : value) }];
  };
  return visit(root, []);
}

function maskScalar({ raw, node: { substitution }, isSecret, value, shown }: Scalar, redactor: Redactor): string {
  const replaceReferences = (replace: (written: string, name?: string, fallback?: string) => string): string =>
    raw.replace(REFERENCE, (written: string, name?: string, fallback?: string, bare?: string) => {
      const isLiteral = written === "$$" || (bare !== undefined && !substitution?.variables.includes(bare));
      return isLiteral ? written : replace(written, name, fallback);
    });
  const hasSecret = (text: string): boolean => redactor.text(text) !== text;
  const literal = replaceReferences(() => MASK);
  const isChanged = value === undefined || shown !== value;
  if (isSecret) {
    if (literal === raw || !PUBLIC_REMAINDER.test(replaceReferences(() => ""))) return QUOTED_MASK;
  } else if (hasSecret(literal) || (isChanged && (/[\\\n]|''/.test(raw) || (literal === raw && value !== undefined)))) {
    // Escapes and folded lines hide a secret in the raw text, so the parsed value is shown.
    const parsed = substitution ? redactor.text(substitution.written) : shown;
    return value === undefined || !parsed?.includes(MASK) ? QUOTED_MASK : JSON.stringify(parsed);
  }
  const hidesDefaults = isSecret || raw.includes("\\") || hasSecret(replaceReferences((_, __, text) => text || MASK));
  return replaceReferences((written, name = "", fallback) =>
    fallback && (hidesDefaults || isSecretVariable(name)) ? `\${${name}:-${MASK}}` : written,
  );
}

/** Masks keys and comments. A comment is often an earlier setting, such as `# password: …`. */
function maskBetweenValues(text: string, redactor: Redactor): string {
  const withoutReferences = (part: string): string => part.replace(/\$\{(?:env:|file:[^}\n]*)?\w*\}/g, MASK);
  const isSecret = (name: string): boolean => mayBeSecretName(name) || isSecretVariable(name);
  const maskSettings = (comment: string): string => {
    for (const { 0: setting, 1: name, index } of comment.matchAll(/(?<![\w-])([\w-]+)["']?\s*[:=]\s*/g)) {
      const end = index + setting.length;
      const isLiteral = /[^\s"'*,}]/.test(withoutReferences(comment.slice(end)));
      if (isLiteral && isSecret(name!)) return comment.slice(0, end) + MASK;
    }
    return comment;
  };
  /** The column of a secret setting whose value is on the following lines. */
  let blockColumn = Number.POSITIVE_INFINITY;
  const maskComment = (comment: string, prefix: string, content: string, offset: number): string => {
    const column = offset - text.lastIndexOf("\n", offset) + prefix.length;
    if (content === "") return comment;
    // A list item can have the indentation of its key.
    if (column + Number(content.startsWith("- ")) > blockColumn)
      return /[^\s"'*-]/.test(withoutReferences(content)) ? prefix + MASK : comment;
    const [, name] = BLOCK_START.exec(content) ?? [];
    blockColumn = name !== undefined && isSecret(name) ? column : Number.POSITIVE_INFINITY;
    return maskSettings(comment);
  };
  return text.replace(/(#+[ \t]*)([^\r\n]*)/g, maskComment).replace(/[^\r\n]+/g, (line) => {
    const literal = withoutReferences(line);
    return redactor.text(literal) === literal ? line : redactor.text(line);
  });
}

/** Reveals no more of a variable than `listValues` does. */
function variablesOf(scalars: readonly Scalar[]): Record<string, string> {
  const variables = new Map<string, string>();
  for (const { node, isSecret, value = "", shown = MASK } of scalars) {
    for (const { name, text } of node.substitution?.parts ?? []) {
      const isVisible = !isSecret && value.includes(text) && shown.split(text).length === value.split(text).length;
      const masked = text === value ? shown : MASK;
      if (!variables.get(name)?.includes(MASK)) variables.set(name, isVisible ? text : masked);
    }
  }
  return Object.fromEntries(variables);
}
