import type { SourceNode } from "../document/source-map.ts";
import { escapedMasker } from "./forms.ts";

/** A substituted string and the reference to show instead. */
interface Replacement {
  readonly text: string;
  readonly reference: string;
  /** Whether it is the value of a single variable. */
  readonly isPart: boolean;
}

/** Shorter strings would match ordinary words. */
const MIN_LENGTH = 4;

/**
 * Replaces substituted values in a message with their variable references. Values in `own`, the subject of the message,
 * also match inside words; values in `related` match only as a whole. With `words`, single words of `own` match too.
 * Strings accepted by `isPublic` are not replaced.
 */
export function maskSubstitutions(
  message: string,
  {
    own,
    related,
    words = false,
  }: { readonly own: SourceNode; readonly related: readonly SourceNode[]; readonly words?: boolean },
  isPublic: (text: string) => boolean,
): string {
  const references = new Map<string, string>();
  const add = (found: readonly Replacement[], pattern: (text: string) => string): void => {
    for (const { text, reference } of found) {
      for (const form of new Set([text, JSON.stringify(text).slice(1, -1)]))
        if (form.length >= MIN_LENGTH && !references.has(form) && message.includes(form) && !isPublic(form)) {
          references.set(form, reference);
          patterns.push({ length: form.length, pattern: pattern(escapeRegExp(form)) });
        }
    }
  };
  const patterns: { readonly length: number; readonly pattern: string }[] = [];
  const ownReplacements = replacementsIn(own);
  add(ownReplacements, (text) => text);
  if (words) add(ownReplacements.flatMap(wordsOf), (text) => text);
  for (const sourceNode of related) add(replacementsIn(sourceNode), (text) => `(?<![A-Za-z0-9])${text}(?![A-Za-z0-9])`);
  if (patterns.length === 0) return message;
  const any = patterns.sort((a, b) => b.length - a.length).map(({ pattern }) => pattern);
  return message.replace(new RegExp(any.join("|"), "g"), (text) => references.get(text)!);
}

/** Masks the parts of secrets that a message quotes: quoted text of any length, and unquoted words. */
export function maskFragments(message: string, secrets: readonly string[]): string {
  const known = secrets.map((secret) => secret.toLowerCase());
  const words = new Set(known.flatMap((secret) => secret.split(/[^\p{L}\d]+/u)));
  const isPart = (text: string): boolean => known.some((secret) => secret.includes(text.toLowerCase()));

  return secrets
    .reduce((masked, secret) => escapedMasker(secret)(masked), message)
    .replace(/(["'`])(.+?)\1/g, (quoted, quote: string, text: string) =>
      isPart(text) ? `${quote}***${quote}` : quoted,
    )
    .replace(/[\p{L}\d]+/gu, (word) => (word.length >= MIN_LENGTH && words.has(word.toLowerCase()) ? "***" : word));
}

function replacementsIn(sourceNode: SourceNode): Replacement[] {
  const found: Replacement[] = [];
  const stack = [sourceNode];
  for (let item = stack.pop(); item; item = stack.pop()) {
    stack.push(...item.children.values());
    for (const substitution of [item.substitution, item.keySubstitution]) {
      if (!substitution) continue;
      const { written, parts, expanded } = substitution;
      found.push({ text: expanded, reference: written, isPart: false });
      found.push(...parts.map(({ name, text }) => ({ text, reference: `\${${name}}`, isPart: true })));
    }
  }
  return found;
}

function wordsOf(item: Replacement): Replacement[] {
  return item.isPart ? item.text.split(/\W+/).map((word) => ({ ...item, text: word })) : [];
}

function escapeRegExp(text: string): string {
  return text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
}
