import { KERNEL } from "./generated/kernel.gen.ts";
import { ESCAPE_TABLE, ESCAPE_TABLE_SIZE, type Layout, POWER_COUNT, POWERS } from "./layout.ts";
import type { Loops } from "./loops/types.ts";

/** The subset of the WebAssembly API used here. The Node.js type definitions do not declare it. */
declare const WebAssembly: {
  Memory: new (size: { initial: number; maximum: number }) => { readonly buffer: ArrayBuffer };
  Module: new (bytes: Uint8Array) => object;
  Instance: new (module: object, imports: { env: { memory: object } }) => { readonly exports: unknown };
};

const PAGE = 65_536;

/** Instantiates the module and its memory, or returns `undefined` if that is not possible. */
export function createSimdLoops(layout: Layout): { buffer: ArrayBuffer; loops: Loops } | undefined {
  try {
    const pages = Math.ceil(layout.size / PAGE);
    const memory = new WebAssembly.Memory({ initial: pages, maximum: pages });
    const module = new WebAssembly.Module(Buffer.from(KERNEL, "base64"));
    const { exports } = new WebAssembly.Instance(module, { env: { memory } });
    fillEscapeTable(new Uint8Array(memory.buffer, ESCAPE_TABLE, ESCAPE_TABLE_SIZE));
    new Float64Array(memory.buffer, POWERS, POWER_COUNT).forEach((_, exponent, powers) => {
      powers[exponent] = 10 ** exponent;
    });
    return { buffer: memory.buffer, loops: exports as Loops };
  } catch {
    // --jitless (no WebAssembly at all), a processor without 128-bit SIMD, or too little address space (ulimit -v).
    return undefined;
  }
}

/** A swizzle index of 16 or more yields zero, which the loop replaces with a backslash. */
function fillEscapeTable(table: Uint8Array): void {
  table.fill(16);
  for (let set = 0; set < 256; set++) {
    let at = set * 16;
    for (let byte = 0; byte < 8; byte++) {
      if ((set >> byte) & 1) at++;
      table[at++] = byte;
    }
  }
}
