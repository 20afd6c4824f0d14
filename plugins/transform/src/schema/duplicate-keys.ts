import { jsonErrors, parseJson, writeJson } from "@mqb/json";
import { MAX_JSON_DEPTH } from "@mqb/kernel";
import { isMqbError } from "@mqb/sdk";

/**
 * Removes duplicate keys at all levels of a valid document, using each key's first position and last value. Returns
 * undefined if there are none.
 */
export function withoutDuplicateKeys(document: Uint8Array): Buffer | undefined {
  try {
    parseJson(document, { maxDepth: MAX_JSON_DEPTH, duplicateKeys: "reject" });
    return undefined;
  } catch (error) {
    if (!isMqbError(error) || error.code !== jsonErrors.DUPLICATE_KEY.code) throw error;
    return writeJson(parseJson(document, { maxDepth: MAX_JSON_DEPTH }));
  }
}
