import { asBuffer, type MqbError } from "@mqb/core/plugin";
import { jsonErrors } from "./errors.ts";

/**
 * Returns a specific error for a payload that is not JSON because a schema registry serializer wrote it, and otherwise
 * `undefined`. Such a payload starts with a zero byte and a 32-bit schema id.
 */
export function framingError(payload: Uint8Array): MqbError | undefined {
  if (payload.length <= 5 || payload[0] !== 0 || payload[1] !== 0) return undefined;
  return jsonErrors.SCHEMA_REGISTRY_FRAMING({ id: asBuffer(payload).readUInt32BE(1) });
}
