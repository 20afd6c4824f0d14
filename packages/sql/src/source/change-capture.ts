import { hash } from "node:crypto";
import type { FindService } from "@mqb/core/plugin";
import type { InputCapabilities } from "@mqb/sdk";
import { isRoutePosition } from "@mqb/sdk/commands";
import { SOURCE_SNAPSHOT } from "@mqb/sdk/tables";
import type { SqlxConfig } from "../options/config.ts";
import type { ChangeCapture, ChangeSettings } from "../contract/change-capture.ts";
import type { SqlDriver } from "../contract/driver.ts";
import { driverFor } from "../connection/database.ts";
import { invalidConfig } from "../errors.ts";

/** The capabilities of a change source, which may read a snapshot first. */
export function changeCapabilities({ hasSnapshot }: { readonly hasSnapshot: boolean }): Partial<InputCapabilities> {
  return {
    redelivery: "durable",
    orderedCommit: true,
    replies: false,
    stableIds: true,
    // Each snapshot numbers its rows anew.
    positions: hasSnapshot ? "transient" : "replayable",
    tracksPositions: true,
    originKeys: ["mqb.src.postgres_*", "mqb.src.mysql_*", SOURCE_SNAPSHOT],
    metadataKeys: ["postgres.*", "mysql.*", "mqb.*", "mqb.change.table"],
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
  throw invalidConfig(`publication is not supported: ${dialect.name} has no publications`);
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
    responseTimeoutMs: config.response_timeout_ms,
    values: { timestamps: config.timestamps, value_format: config.value_format },
  };
}

/** The replication slot of an input that names none. */
export const DEFAULT_SLOT = "mq_bridge_slot";

/** What a copy from a replication slot leaves in the source. See `CopySource.effect`. */
export function slotEffect(slot: string, createdPublication: string | undefined): string {
  const publication = createdPublication === undefined ? "" : ` and the publication ${createdPublication}`;
  return `uses the replication slot ${slot}${publication}, created if missing; the slot retains WAL until you run SELECT pg_drop_replication_slot('${slot}')`;
}

/** Derives a valid replication slot name from a resume id. */
export function slotFor(id: string): string {
  const sanitized = id.toLowerCase().replace(/[^a-z0-9_]/g, "_");
  if (!isRoutePosition(id)) return `mqb_${sanitized}`.slice(0, 63);

  // The routes `a-b`, `a_b` and `A_b` must not share a slot. Of the 63 characters, 8 remain for the suffix of a publication.
  const isUnchanged = /^mqb-route-[a-z0-9_]{1,45}$/.test(id);
  return isUnchanged ? sanitized : `${sanitized.slice(0, 46)}_${hash("sha256", id).slice(0, 8)}`;
}
