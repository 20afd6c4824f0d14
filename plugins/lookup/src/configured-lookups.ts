import type { EntrySettings, LookupSettings } from "./config.ts";

/** A lookup and its config path, which is empty for the top-level options. */
export interface ConfiguredLookup {
  readonly settings: EntrySettings;
  readonly at: readonly (string | number)[];
}

/** Returns the lookups that have an endpoint. */
export function configuredLookups(settings: LookupSettings): ConfiguredLookup[] {
  const { from, into, metadata, payload, cache } = settings;
  const entries = (settings.entries ?? []).map((entry, i) => ({ settings: entry, at: ["entries", i] }));
  if (from == null) return entries;
  return [{ settings: { from, into: into ?? "", metadata, payload, cache }, at: [] }, ...entries];
}

/** The config path of a lookup's endpoint. */
export function pathOf({ at }: ConfiguredLookup): string {
  return at.length === 0 ? "from" : `entries[${at[1]}].from`;
}
