import { Layout } from "./layout.ts";
import { createJsLoops } from "./loops/index.ts";
import { createSimdLoops } from "./simd.ts";

/**
 * The byte loops over one memory. Each takes addresses and counts and returns a count; other results are written to
 * `RES` (layout.ts). The JavaScript implementations in `loops/` document their contracts.
 */
export interface Loops {
  /** Converts records to JSON lines; see loops/csv.ts. Returns the number of records. */
  csv(inp: number, inEnd: number, out: number, outLimit: number, slot: number, max: number, final: number): number;
  /** Finds records in bytes; see loops/split.ts. Returns the number of records. */
  split(inp: number, inEnd: number, slot: number, max: number): number;
  /**
   * Escapes (`mode` 0), unescapes (1), copies (2) or base64-encodes (3) ranges; see loops/text.ts. Returns the number
   * of ranges processed.
   */
  text(mode: number, count: number, slots: number, out: number, outLimit: number): number;
  /** Writes JSON objects as CSV rows; see loops/rows.ts. Returns the number of objects processed. */
  rows(count: number, slots: number, out: number, outLimit: number): number;
  /** Concatenates pieces of two buffers; see pieces.ts. Returns the end address. WebAssembly only. */
  pieces?(count: number, list: number, source: number, text: number, out: number): number;
  /** Finds fields in many documents; see field-rows.ts. Returns the number of non-objects. WebAssembly only. */
  fields?(
    count: number,
    slots: number,
    table: number,
    width: number,
    numbers: number,
    numberCount: number,
    out: number,
    back: number,
    scratch: number,
  ): number;
}

/** Unused chunk buffers cost only address space. */
const CHUNKS = 8;

/** A memory and its loops. Its contents belong to `owner`; any other user must reload them. */
export interface Arena {
  readonly simd: boolean;
  readonly memory: Buffer;
  readonly words: Uint32Array;
  readonly layout: Layout;
  readonly loops: Loops;
  owner: object | undefined;
  /** Addresses of the free chunk buffers. */
  readonly freeChunks: number[];
  /** The chunk buffers in use, by address. */
  readonly borrowedChunks: Map<number, Buffer>;
}

/** Creates a temporary arena on the JavaScript heap, for input that does not fit the shared one. */
export function privateArena(layout: Layout): Arena {
  const buffer = new ArrayBuffer(layout.size);
  return arenaOver(buffer, layout, false, createJsLoops);
}

/**
 * One arena per thread, because each WebAssembly.Memory reserves 10 GiB of address space and each instance needs a
 * compilation. Users claim it through `owner` and reload it after another user. It never grows, because growing
 * detaches all views.
 */
let simdArena: Arena | undefined;
let jsArena: Arena | undefined;
let simdUnavailable = false;

export function sharedArena(engine: "auto" | "simd" | "js"): Arena {
  if (engine !== "js" && simdArena === undefined && !simdUnavailable) {
    const layout = new Layout({ chunks: CHUNKS });
    const made = createSimdLoops(layout);
    if (made === undefined) simdUnavailable = true;
    else simdArena = arenaOver(made.buffer, layout, true, () => made.loops);
  }
  if (engine !== "js" && simdArena !== undefined) return simdArena;
  jsArena ??= privateArena(new Layout());
  return jsArena;
}

/** Creates an arena over existing memory. */
export function arenaOver(
  buffer: ArrayBuffer,
  layout: Layout,
  simd: boolean,
  loops: (memory: Buffer, words: Uint32Array) => Loops,
): Arena {
  const memory = Buffer.from(buffer);
  const words = new Uint32Array(buffer);
  const freeChunks = [...layout.chunks];
  return {
    simd,
    memory,
    words,
    layout,
    loops: loops(memory, words),
    owner: undefined,
    freeChunks,
    borrowedChunks: new Map(),
  };
}
