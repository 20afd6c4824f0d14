import type { Metadata } from "@mqb/core/plugin";
import { formatErrors } from "../errors.ts";
import { PAYLOAD_BYTES, SOURCE_PREFIX } from "../format.ts";
import { hasLoneSurrogate } from "../json/compact.ts";

/**
 * Serializes metadata without source positions and appends `extra`. Returns undefined if the result is empty.
 * @throws A `permanent` error for a lone surrogate.
 */
export function metadataJson(metadata: Metadata, extra?: readonly [string, string]): string | undefined {
  let json = "";
  for (const [key, value] of metadata) {
    // A sender's marker would turn a JSON array into bytes when the record is read.
    if (key.startsWith(SOURCE_PREFIX) || (key === PAYLOAD_BYTES && (extra || value === "1"))) continue;
    if (hasLoneSurrogate(key) || hasLoneSurrogate(value))
      throw formatErrors.LONE_SURROGATE({ what: `metadata ${JSON.stringify(key)}` });
    json += `${json ? "," : ""}${JSON.stringify(key)}:${JSON.stringify(value)}`;
  }
  if (extra) json += `${json ? "," : ""}${JSON.stringify(extra[0])}:${JSON.stringify(extra[1])}`;
  return json ? `{${json}}` : undefined;
}
