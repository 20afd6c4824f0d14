import { Layout } from "./layout.ts";
import { createJsLoops } from "./loops/index.ts";
import type { Loops } from "./loops/types.ts";
import { createSimdLoops } from "./simd.ts";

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
    const instance = createSimdLoops(layout);
    if (instance === undefined) simdUnavailable = true;
    else simdArena = arenaOver(instance.buffer, layout, true, () => instance.loops);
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
