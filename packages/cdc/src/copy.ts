import { type CopyRequest, type CopySource, type EndpointTraits, type RawConfig, tableTraits } from "@mqb/sdk/commands";
import { invalidConfig, requireFilePerTable } from "@mqb/sql/unstable";
import { type CaptureConfig, consumeOf } from "./config.ts";

/**
 * Describes a copy from a CDC endpoint.
 * @param effect What a change stream leaves in the source. See `CopySource.effect`.
 */
export function captureCopy(config: RawConfig, request: CopyRequest, effect: string | false): CopySource {
  requireFilePerTable(config, request);
  const consume = consumeOf(config as CaptureConfig);
  if (consume === "snapshot")
    return {
      config,
      starts: "the first row of each table",
      ends: "the last row of the snapshot",
      endsByDefault: true,
      isStored: true,
      cannotFollow: "write the scheme with -cdc, as in postgres-cdc://, and without consume=snapshot",
    };
  if (request.peek)
    throw invalidConfig("a change stream cannot be read without advancing its position", {
      hint: "add consume=snapshot to read the current rows",
    });
  const isStream = consume === "capture_new";
  const repeatsRows = consume === "capture_all" && config["checkpoint_store"] == null;
  return {
    config,
    starts: isStream
      ? "the stored position, or else the end of the log"
      : "the stored position, or else the existing rows",
    ends: "the end of the log at the start",
    effect,
    ...(repeatsRows && {
      notice:
        "each run copies the existing rows again; add checkpoint_store=position.json to the source to continue instead",
    }),
  };
}

/** @param tableKey The metadata key that has the name of a row's table, without its schema. */
export function captureTraits(config: RawConfig, tableKey: string): EndpointTraits {
  const { url, table, tables, publication, consume } = config;
  const manyTables = tables != null || consume === "mirror";
  const traits: EndpointTraits = { ...tableTraits(table, url), content: "changes", manyTables };

  // The tables of several schemas may have the same name.
  if (publication != null || String(tables).includes(".")) return { ...traits, name: undefined };
  return tables == null ? traits : { ...traits, name: `\${metadata:${tableKey}}` };
}
