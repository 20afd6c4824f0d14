import {
  hashBytes,
  type KeySlot,
  keySlots,
  MAX_JSON_DEPTH,
  scanJsonString,
  scanJsonValue,
  skipJsonWhitespace,
} from "@mqb/kernel";
import type { FieldPath } from "./path.ts";
import { readString } from "./read.ts";

/** The JSON type of a field. */
export const FieldKind = { absent: 0, null: 1, true: 2, false: 3, number: 4, string: 5, object: 6, array: 7 } as const;

/**
 * Locates several fields of a document in one pass, without building a tree. It validates the JSON syntax but not the
 * UTF-8 encoding. The last duplicate key wins. Each `find` overwrites the arrays, so a finder must not be shared.
 */
export interface FieldFinder {
  /** Returns false, with all fields absent, if `bytes[start, end)` is not exactly one JSON document. */
  find(bytes: Uint8Array, start: number, end: number): boolean;
  /** The kind of the root value; `absent` after a failed `find`. */
  readonly root: number;
  /** The `FieldKind` of each path. */
  readonly kinds: Uint8Array;
  /** The byte range of each value, including a string's quotes. Unspecified for absent fields. */
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
}

/** Creates a finder for these paths. Call once at startup; do not share the result between concurrent users. */
export function compileFields(paths: readonly FieldPath[]): FieldFinder {
  return new Finder(paths);
}

/** A node of the path trie: its child keys and indices, and the paths that end here. */
interface TrieNode {
  readonly children: Map<string, TrieNode>;
  /** The children again, as a hash table of their keys' bytes. */
  slots: readonly (KeySlot<TrieNode> | undefined)[];
  readonly positions: Map<number, TrieNode>;
  readonly endingPaths: number[];
  /** The paths that end at this node or a descendant. */
  readonly descendantPaths: number[];
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_ARRAY = 0x5b;
const BACKSLASH = 0x5c;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

class Finder implements FieldFinder {
  root: number = FieldKind.absent;
  readonly kinds: Uint8Array;
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  readonly #trie: TrieNode;
  readonly #stack = new Uint8Array(MAX_JSON_DEPTH);
  #bytes: Uint8Array = new Uint8Array(0);
  #end = 0;

  constructor(paths: readonly FieldPath[]) {
    this.kinds = new Uint8Array(paths.length);
    this.starts = new Uint32Array(paths.length);
    this.ends = new Uint32Array(paths.length);
    this.#trie = buildTrie(paths);
  }

  find(bytes: Uint8Array, start: number, end: number): boolean {
    this.kinds.fill(FieldKind.absent);
    this.root = FieldKind.absent;
    this.#bytes = bytes;
    this.#end = end;
    const at = skipJsonWhitespace(bytes, start, end);
    const valueEnd = this.#value(at, this.#trie);
    if (valueEnd < 0 || skipJsonWhitespace(bytes, valueEnd, end) !== end) {
      this.kinds.fill(FieldKind.absent);
      return false;
    }
    this.root = kindOf(bytes[at]!);
    return true;
  }

  /** These methods return the offset after the value at `at`, or a negative number on error. */
  #value(at: number, node: TrieNode): number {
    const bytes = this.#bytes;
    const first = at < this.#end ? bytes[at]! : 0;
    let end: number;
    if (first === OPEN_OBJECT && node.children.size > 0) end = this.#members(at + 1, node);
    else if (first === OPEN_ARRAY && node.positions.size > 0) end = this.#items(at + 1, node);
    else end = scanJsonValue(bytes, at, this.#end, this.#stack);
    const { endingPaths } = node;
    for (let i = 0; i < endingPaths.length; i++) {
      const path = endingPaths[i]!;
      this.kinds[path] = kindOf(first);
      this.starts[path] = at;
      this.ends[path] = end;
    }
    return end;
  }

  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: a per-byte loop that follows the grammar of an object
  #members(start: number, node: TrieNode): number {
    const bytes = this.#bytes;
    const end = this.#end;
    let at = skipJsonWhitespace(bytes, start, end);
    if (at < end && bytes[at] === CLOSE_OBJECT) return at + 1;
    for (;;) {
      if (at >= end || bytes[at] !== QUOTE) return -1;
      let close = at + 1;
      while (close < end && bytes[close] !== QUOTE && bytes[close] !== BACKSLASH && bytes[close]! >= 0x20) close++;
      if (close >= end || bytes[close]! < 0x20) return -1;
      const plain = bytes[close] === QUOTE;
      if (!plain) close = scanJsonString(bytes, close, end);
      if (close < 0) return -1;
      const child = plain ? findChild(node, bytes, at + 1, close) : node.children.get(readString(bytes, at, close + 1));
      at = skipJsonWhitespace(bytes, close + 1, end);
      if (at >= end || bytes[at] !== COLON) return -1;
      at = this.#child(skipJsonWhitespace(bytes, at + 1, end), child);
      if (at < 0) return -1;
      at = skipJsonWhitespace(bytes, at, end);
      if (at >= end) return -1;
      if (bytes[at] === CLOSE_OBJECT) return at + 1;
      if (bytes[at] !== COMMA) return -1;
      at = skipJsonWhitespace(bytes, at + 1, end);
    }
  }

  #items(start: number, node: TrieNode): number {
    const bytes = this.#bytes;
    const end = this.#end;
    let at = skipJsonWhitespace(bytes, start, end);
    if (at < end && bytes[at] === CLOSE_ARRAY) return at + 1;
    for (let position = 0; ; position++) {
      at = this.#child(at, node.positions.get(position));
      if (at < 0) return -1;
      at = skipJsonWhitespace(bytes, at, end);
      if (at >= end) return -1;
      if (bytes[at] === CLOSE_ARRAY) return at + 1;
      if (bytes[at] !== COMMA) return -1;
      at = skipJsonWhitespace(bytes, at + 1, end);
    }
  }

  #child(at: number, node: TrieNode | undefined): number {
    if (node === undefined) return scanJsonValue(this.#bytes, at, this.#end, this.#stack);
    // Discard the results of an earlier duplicate key, even if this value lacks the rest of the path.
    for (let i = 0; i < node.descendantPaths.length; i++) this.kinds[node.descendantPaths[i]!] = FieldKind.absent;
    return this.#value(at, node);
  }
}

function findChild({ slots }: TrieNode, bytes: Uint8Array, start: number, end: number): TrieNode | undefined {
  const length = end - start;
  const mask = slots.length - 1;
  next: for (let probe = hashBytes(bytes, start, end); ; probe++) {
    const slot = slots[probe & mask];
    if (slot === undefined) return undefined;

    const { key } = slot;
    if (key.length !== length) continue;
    for (let at = 0; at < length; at++) if (key[at] !== bytes[start + at]) continue next;
    return slot.value;
  }
}

/** The `FieldKind` of a value that starts with this byte. */
export function kindOf(first: number): number {
  if (first === QUOTE) return FieldKind.string;
  if (first === OPEN_OBJECT) return FieldKind.object;
  if (first === OPEN_ARRAY) return FieldKind.array;
  if (first === 0x74) return FieldKind.true;
  if (first === 0x66) return FieldKind.false;
  return first === 0x6e ? FieldKind.null : FieldKind.number;
}

function buildTrie(paths: readonly FieldPath[]): TrieNode {
  const first = createNode();
  for (const [index, path] of paths.entries()) insert(first, path, index);
  fillSlots(first);
  return first;
}

function fillSlots(node: TrieNode): void {
  node.slots = keySlots(node.children);
  for (const child of [...node.children.values(), ...node.positions.values()]) fillSlots(child);
}

function insert(node: TrieNode, [step, ...rest]: FieldPath, index: number): void {
  node.descendantPaths.push(index);
  if (step === undefined) node.endingPaths.push(index);
  else if (typeof step === "string") insert(childForKey(node, step), rest, index);
  else if (typeof step === "number") insert(childForIndex(node, step), rest, index);
  else {
    insert(childForKey(node, step.key), rest, index);
    insert(childForIndex(node, step.index), rest, index);
  }
}

function childForKey(node: TrieNode, key: string): TrieNode {
  const child = node.children.get(key) ?? createNode();
  node.children.set(key, child);
  return child;
}

function childForIndex(node: TrieNode, position: number): TrieNode {
  const child = node.positions.get(position) ?? createNode();
  node.positions.set(position, child);
  return child;
}

function createNode(): TrieNode {
  return { children: new Map(), slots: [], positions: new Map(), endingPaths: [], descendantPaths: [] };
}
