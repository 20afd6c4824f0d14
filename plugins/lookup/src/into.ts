import { type JsonPath, parsePath } from "@mqb/json";
import { isMqbError } from "@mqb/sdk";
import { errors } from "./errors.ts";

/** Parses `into`; the empty path is the whole payload. Throws a `config` error. */
export function parseInto(into: string): JsonPath {
  let path: JsonPath;
  try {
    path = parsePath(into);
  } catch (error) {
    if (!isMqbError(error)) throw error;
    throw errors.INTO({ into, reason: error.message });
  }
  if (path.some((step) => typeof step === "number"))
    throw errors.INTO({ into, reason: "array indexes are not supported" });
  return path;
}

/** Whether two paths are equal or one contains the other. */
export function overlap(a: JsonPath, b: JsonPath): boolean {
  const length = Math.min(a.length, b.length);
  return a.slice(0, length).every((step, i) => step === b[i]);
}
