import { type Arena, sharedArena } from "./arena.ts";

/**
 * Selects the implementation. `auto` uses SIMD and falls back to JavaScript if the module cannot be instantiated
 * (`--jitless`, no 128-bit SIMD, too little address space). `simd` throws a TypeError in that case.
 */
export type Engine = "auto" | "simd" | "js";

/** Whether SIMD is available in this thread. The first call instantiates the module (about 1 ms). */
export function simdAvailable(): boolean {
  return sharedArena("auto").simd;
}

/** The thread's shared arena for `engine`. Any other kernel call may overwrite its contents. */
export function arenaOf(engine: Engine | undefined): Arena {
  const arena = sharedArena(engine ?? "auto");
  if (engine === "simd" && !arena.simd) throw new TypeError("engine: simd is not available in this process; use auto");
  return arena;
}
