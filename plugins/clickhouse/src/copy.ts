import {
  type CopyDefinition,
  type EndpointTraits,
  type RawConfig,
  restartDefault,
  tableTraits,
} from "@mqb/sdk/commands";

export function traits({ table, url, database }: RawConfig): EndpointTraits {
  return tableTraits(table, url, database);
}

/** The defaults of `mqb copy`. A target also has those of every URI, which are in `uri.ts`. */
export const copy: CopyDefinition = {
  source(written, request) {
    const { last, resume } = request;
    const config = { ...written, ...(last !== undefined && { last }) };
    const common = { config, endsByDefault: true, isStored: true, honorsLast: true };
    if (written["cursor_column"] == null)
      return {
        ...common,
        starts: "the first row",
        ends: "the last row",
        cannotFollow: "set cursor_column to a column whose values increase",
      };
    return {
      ...common,
      ...((last ?? written["last"]) == null && {
        config: { cursor_nulls: "auto", ...restartDefault(written, request), ...config },
      }),
      starts: resume || written["cursor_id"] != null ? "after the stored position" : "the smallest value of the cursor",
      ends: "the greatest value that existed at the start",
      // The position is never stored in ClickHouse.
      effect: false,
    };
  },
  target(written, { peer, isSourceStored }) {
    if (written["lookup_query"] != null) return { config: written };
    const table = peer.location === traits(written).location ? undefined : peer.name;
    // Tables that are read once have only inserts, and need no key.
    const isSnapshot = isSourceStored && peer.manyTables && (written["table"] == null || peer.content !== "changes");
    return {
      config: {
        ...(table && { table }),
        ...(isSnapshot && { apply_changes: false }),
        value_format: "standard",
        ...written,
      },
    };
  },
  canApplyChanges: (config) => config["columns"] == null && config["lookup_query"] == null,
  deadLetter: (written) => ({ config: { value_format: "standard", ...written } }),
};
