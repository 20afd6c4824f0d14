import { type Metadata, SOURCE_PREFIX } from "@mqb/core/plugin";

/** Returns the metadata that a sink writes: everything except the `mqb.src.*` keys. */
export function outgoingMetadata(metadata: Metadata): [name: string, value: string][] {
  return [...metadata].filter(([name]) => !name.startsWith(SOURCE_PREFIX));
}
