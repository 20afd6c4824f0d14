import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/**
 * Frees unreferenced statements, which keep the file of a closed connection open. `@photostructure/sqlite` 1.2
 * finalizes statements only when they are garbage-collected.
 */
export async function collectStatements(): Promise<void> {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  collect();
  // Finalizers run in a later turn of the event loop.
  await setImmediate();
}
