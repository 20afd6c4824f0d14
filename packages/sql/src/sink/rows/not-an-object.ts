import { depthError, framingError, keyCountError } from "@mqb/json";
import type { MqbError } from "@mqb/sdk";
import { TOMBSTONE_REMEDY } from "@mqb/sdk/tables";
import { errors } from "../../errors.ts";

const HEAD_BYTES = 64;
const ARRAY_HINT =
  "to store each item as a row, append '|split' to the target; to store each payload as text, '|edit?wrap=payload'";

/** The error for a payload whose fields cannot be read. */
export function notAnObject(payload: Uint8Array): MqbError {
  const pastLimit = depthError(payload) ?? keyCountError(payload);
  if (pastLimit) return pastLimit;

  if (/^\s*\[\s*[{\]]/.test(String.fromCharCode(...payload.subarray(0, HEAD_BYTES))))
    return errors.NOT_AN_OBJECT({ what: "an array" }, { hint: ARRAY_HINT });
  if (payload.length > 0) return framingError(payload) ?? errors.NOT_AN_OBJECT({ what: "not a JSON object" });
  // The remedy is in the message, because an error that wraps this one has its own hint.
  return errors.NOT_AN_OBJECT({ what: `empty; ${TOMBSTONE_REMEDY}` }, { hint: "set key_field on the Kafka input" });
}
