import type { Metadata } from "@mqb/core/plugin";

/** The prefix of metadata that describes where a message was read. It is valid for one hop only. */
export const SOURCE_PREFIX = "mqb.src.";

/** Returns the metadata that a sink writes: everything except the `mqb.src.*` keys. */
export function outgoingMetadata(metadata: Metadata): [name: string, value: string][] {
  return [...metadata].filter(([name]) => !name.startsWith(SOURCE_PREFIX));
}
