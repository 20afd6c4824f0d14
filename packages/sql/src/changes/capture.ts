import { SOURCE_SNAPSHOT } from "@mqb/sdk";
import type { FindService, InputCapabilities, TableDescription } from "@mqb/core/plugin";
import type { SqlxConfig } from "../config.ts";
import type { ChangeCapture, ChangeSettings, Dialect, SqlDriver, TableInfo } from "../contract.ts";
import { toDescription } from "../database.ts";
import { driverFor } from "../driver.ts";
import { errors } from "../errors.ts";
import { type SourceTable, sourceTableName } from "./table-pattern.ts";

/** The capabilities of a change source. */
export function changeCapabilities(mode: ConsumeMode): Partial<InputCapabilities> {
  return {
    redelivery: "durable",
    orderedCommit: true,
    replies: false,
    stableIds: true,
    // Each snapshot numbers its rows anew.
    positions: mode === "capture_new" ? "replayable" : "transient",
    originKeys: ["mqb.src.postgres_*", "mqb.src.mysql_*", SOURCE_SNAPSHOT],
    metadataKeys: ["postgres.*", "mysql.*", "mqb.*"],
    bounded: true,
    changes: true,
  };
}

/** The values of the `consume` option of a CDC endpoint. */
export const CONSUME_MODES = ["capture_new", "capture_all", "snapshot", "mirror"] as const;
type ConsumeMode = (typeof CONSUME_MODES)[number];

/** Returns the `consume` option of a CDC endpoint, or its default. */
export function consumeOf(config: {
  readonly consume?: ConsumeMode | null | undefined;
  readonly tables?: unknown;
}): ConsumeMode {
  return config.consume ?? (config.tables == null ? "capture_new" : "mirror");
}

export interface Changes {
  readonly capture: ChangeCapture;
  readonly settings: ChangeSettings;
}

/** The change capture behind an `sqlx` input with `publication`, or `undefined`. Throws if the database has none. */
export function changesOf(config: SqlxConfig, service: FindService): Changes | undefined {
  if (config.publication == null) return undefined;
  return { capture: captureOf(driverFor(config.url, service)), settings: settingsOf(config, config.publication) };
}

export function captureOf({ changes, dialect }: SqlDriver): ChangeCapture {
  if (changes) return changes;
  throw errors.UNSUPPORTED({ field: "publication", reason: `${dialect} has no publications` });
}

export function settingsOf(config: SqlxConfig, publication: string): ChangeSettings {
  return {
    url: config.url,
    ...(config.username == null ? {} : { username: config.username }),
    ...(config.password == null ? {} : { password: config.password }),
    ...(config.tls == null ? {} : { tls: config.tls }),
    table: config.table ?? "",
    publication,
    ...(config.slot_name == null ? {} : { slotName: config.slot_name }),
    createPublication: config.create_publication === true,
    sourceMetadata: config.source_metadata === true,
  };
}

/** Whether the raw options of a CDC endpoint stream the changes of `tables`, which requires a stored position. */
export function selectsChangedTables(options: Readonly<Record<string, unknown>>): boolean {
  return options["tables"] != null && options["consume"] !== "snapshot";
}

/** Only the key is described as NOT NULL, because the source can drop a column or its constraint at any time. */
export function describeChangedTable(name: SourceTable, info: TableInfo, dialect: Dialect): TableDescription {
  const columns = info.columns.map((column) => ({
    ...column,
    notNull: info.primaryKey?.includes(column.name) === true,
  }));
  return toDescription({ ...info, columns }, dialect, sourceTableName(name));
}

/** Derives a valid replication slot name from a resume id. */
export function slotFor(id: string): string {
  return `mqb_${id.toLowerCase().replace(/[^a-z0-9_]/g, "_")}`.slice(0, 63);
}
