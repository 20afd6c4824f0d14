import type { Arena } from "./arena.ts";
import { arenaOf, type Engine } from "./engine.ts";
import { keySlots } from "./key-slots.ts";
import { loadRanges, type Ranges, RUN_BYTES, shiftOf } from "./ranges.ts";

/**
 * Field positions for many documents, indexed by `document * width + path`. Kinds are those of the @mqb/json finder;
 * for kind 0 (absent) the position is undefined.
 */
export interface FieldRows {
  readonly kinds: Uint8Array;
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  /** The requested doubles, indexed by `document * count + n`; see `FieldTable.of`. */
  readonly numbers: Float64Array;
  /** Per document: its kind combined with `FIELD_FLAGS`, or `UNSUPPORTED_DOCUMENT`. */
  readonly roots: Uint8Array;
}

/**
 * Flags for the visited parts of a document: whitespace between tokens, a duplicate field, an escape in a found string.
 */
export const FIELD_FLAGS = { whitespace: 8, repeated: 16, escapes: 32 } as const;
/** The document is invalid or unsupported by the kernel. The caller must use the @mqb/json finder. */
export const UNSUPPORTED_DOCUMENT = 255;

const HEADER_WORDS = 4 + 33 * 4;
const SLOT_WORDS = 3;
/** Bounds the recursion, which is one call per path segment. */
const MAX_PATH_SEGMENTS = 64;

interface TrieNode {
  readonly children: Map<string, TrieNode>;
  readonly endingPaths: number[];
  readonly descendantPaths: number[];
  at: number;
}

/**
 * Finds many fields in many documents, validating each document in the same pass. WebAssembly only; the fallback is the
 * finder of @mqb/json.
 */
export class FieldTable {
  private readonly arena: Arena;
  private readonly table: Buffer;
  private readonly width: number;
  private readonly numberCount: number;
  private readonly doubles: Float64Array;
  /** The number of non-objects in the last call. */
  nonObjects = 0;

  private constructor(arena: Arena, table: Buffer, width: number, numberCount: number) {
    this.arena = arena;
    this.table = table;
    this.width = width;
    this.numberCount = numberCount;
    this.doubles = new Float64Array(arena.memory.buffer, arena.layout.output, arena.layout.outputSize / 8);
  }

  /**
   * Returns undefined without SIMD, or if there are too many paths or they contain array indices. `numbers` lists the
   * paths whose values are also parsed as doubles. Only plain decimals of up to 15 characters, quoted or not, are
   * parsed; other values become NaN.
   */
  static of(
    paths: readonly (readonly (string | number)[])[],
    engine: Engine = "auto",
    numbers: readonly number[] = [],
  ): FieldTable | undefined {
    if (
      engine === "js" ||
      paths.some((path) => path.length > MAX_PATH_SEGMENTS || path.some((node) => typeof node === "number"))
    )
      return undefined;
    const arena = arenaOf(engine);
    if (!arena.simd) return undefined;
    const table = tableOf(paths as readonly (readonly string[])[], numbers, arena.layout.keys + 4 * numbers.length);
    return table.length <= arena.layout.keysSize
      ? new FieldTable(arena, table, paths.length, numbers.length)
      : undefined;
  }

  /**
   * Fills the rows of as many documents from `index` as fit in the arena and returns their count. Positions are
   * relative to `ranges.bytes`.
   */
  find(ranges: Ranges, index: number, rows: FieldRows): number {
    const { arena, width, table, numberCount } = this;
    const { layout, memory, words, loops } = arena;
    const capacity = Math.floor(layout.outputSize / (9 * width + 8 * numberCount + 1));
    const count = loadRanges(arena, ranges, index, undefined, capacity, RUN_BYTES);
    if (count === 0) return 0;
    table.copy(memory, layout.keys);
    const shift = shiftOf(arena, ranges, index);
    const { keys, output } = layout;
    const first = keys + 4 * numberCount;
    this.nonObjects = loops.fields!(
      count,
      layout.slots,
      first,
      width,
      keys,
      numberCount,
      output,
      shift,
      layout.scratch,
    );
    const all = count * width;
    const doubles = count * numberCount;
    const starts = output / 4 + 2 * doubles;
    const kinds = output + 8 * (doubles + all);
    if (numberCount > 0) rows.numbers.set(this.doubles.subarray(0, doubles), index * numberCount);
    rows.starts.set(words.subarray(starts, starts + all), index * width);
    rows.ends.set(words.subarray(starts + all, starts + 2 * all), index * width);
    rows.kinds.set(memory.subarray(kinds, kinds + all), index * width);
    rows.roots.set(memory.subarray(kinds + all, kinds + all + count), index);
    return count;
  }
}

/** Builds the table that assembly/fields.ts reads at `base`: `numbers`, the trie nodes, then the key bytes. */
function tableOf(paths: readonly (readonly string[])[], numbers: readonly number[], base: number): Buffer {
  const nodes: TrieNode[] = [];
  const first = createNode(nodes);
  for (const [index, path] of paths.entries()) {
    let node = first;
    for (const key of path) {
      node.descendantPaths.push(index);
      let child = node.children.get(key);
      if (!child) node.children.set(key, (child = createNode(nodes)));
      node = child;
    }
    node.descendantPaths.push(index);
    node.endingPaths.push(index);
  }
  const tables = nodes.map(({ children }) => keySlots(children));
  let size = base;
  for (const [index, node] of nodes.entries()) {
    node.at = size;
    size +=
      4 * (HEADER_WORDS + SLOT_WORDS * tables[index]!.length + node.endingPaths.length + node.descendantPaths.length);
  }
  const keys: Buffer[] = [];
  const words: number[] = [...numbers];
  for (const [index, { endingPaths, descendantPaths }] of nodes.entries()) {
    const slots = tables[index]!;
    words.push(
      slots.length,
      endingPaths.length,
      descendantPaths.length,
      ...new Array<number>(HEADER_WORDS - 3).fill(0),
    );
    for (const slot of slots) {
      words.push(size, slot?.key.length ?? 0, slot?.value.at ?? 0);
      if (!slot) continue;
      keys.push(slot.key);
      size += slot.key.length;
    }
    words.push(...endingPaths, ...descendantPaths);
  }
  return Buffer.concat([Buffer.from(Uint32Array.from(words).buffer), ...keys]);
}

function createNode(nodes: TrieNode[]): TrieNode {
  const node: TrieNode = { children: new Map(), endingPaths: [], descendantPaths: [], at: 0 };
  nodes.push(node);
  return node;
}
