import { type FindService, type InputCapabilities, type OpenContext, SOURCE_SNAPSHOT } from "@mqb/sdk";
import type { SqlxConfig } from "./config.ts";
import type { ChangeCapture, ChangeSettings, Dialect, SqlDatabase, SqlDriver } from "./contract.ts";
import { driverFor } from "./database.ts";
import { invalidConfig } from "./errors.ts";
import type { TableName } from "./table-name.ts";

/** The capabilities of a change source, which may read a snapshot first. */
export function changeCapabilities({ hasSnapshot }: { readonly hasSnapshot: boolean }): Partial<InputCapabilities> {
  return {
    redelivery: "durable",
    orderedCommit: true,
    replies: false,
    stableIds: true,
    // Each snapshot numbers its rows anew.
    positions: hasSnapshot ? "transient" : "replayable",
    originKeys: ["mqb.src.postgres_*", "mqb.src.mysql_*", SOURCE_SNAPSHOT],
    metadataKeys: ["postgres.*", "mysql.*", "mqb.*"],
    bounded: true,
    changes: true,
  };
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
  throw invalidConfig(`publication is not supported: ${dialect} has no publications`);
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

/** Derives a valid replication slot name from a resume id. */
export function slotFor(id: string): string {
  return `mqb_${id.toLowerCase().replace(/[^a-z0-9_]/g, "_")}`.slice(0, 63);
}

/** An open SQL sink, as the mirror source of the same route sees it. */
export interface MirrorTarget {
  readonly database: SqlDatabase;
  readonly dialect: Dialect;
  /** Maps a name as in `mqb.change.table` to the table that receives its changes. */
  readonly tableFor: (source: string) => TableName;
}

/** The SQL sinks of a route. Each registers itself while it is open, which begins before the source opens. */
export function mirrorTargets({ local, route }: Pick<OpenContext, "local" | "route">): Set<MirrorTarget> {
  return local(`@mqb/sql mirror targets of ${route}`, () => new Set());
}
