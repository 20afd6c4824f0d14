import { isLimitError, type JsonEditor, type ParseOptions } from "@mqb/json";
import { rejected } from "../errors.ts";

/** A duplicate key would let a value escape redaction. */
const STRICT: ParseOptions = { duplicateKeys: "reject" };

/**
 * Selects a payload for `edit`.
 * @throws The error that rejects the message.
 */
export function readDocument(document: Pick<JsonEditor, "read">, bytes: Uint8Array, start: number, end: number): void {
  try {
    document.read(bytes, start, end, STRICT);
  } catch (cause) {
    if (isLimitError(cause)) throw cause;
    throw rejected("edit", "it requires a valid JSON payload", { cause });
  }
}
