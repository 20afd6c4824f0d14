import type { InputCapabilities } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { EMPTY_TARGET_ON_RECOPY, MAX_TIMER_MS } from "@mqb/sdk/unstable";
import {
  changeCapabilities,
  type Dialect,
  type SourceTable,
  sourceTableName,
  type TableInfo,
  toDescription,
} from "@mqb/sql/unstable";
import * as z from "zod";
import type { IdHash } from "./change-id.ts";

/** The values of the `consume` option of a CDC endpoint. */
export const CONSUME_MODES = ["capture_new", "capture_all", "snapshot", "mirror"] as const;
export type ConsumeMode = (typeof CONSUME_MODES)[number];

export const DEFAULT_REFRESH_INTERVAL_MS = 10_000;

/** The options that every CDC endpoint has. */
export interface CaptureConfig {
  readonly consume?: ConsumeMode | null | undefined;
  readonly tables?: string | readonly string[] | null | undefined;
  readonly refresh_interval_ms?: number | null | undefined;
  readonly empty_target_on_recopy?: boolean | null | undefined;
  readonly source_metadata?: boolean | null | undefined;
  readonly old_values?: boolean | null | undefined;
  readonly id_hash?: IdHash | null | undefined;
}

/** The schemas of the options whose description is the same for all databases. */
export const captureOptions = {
  refresh_interval_ms: z.int().min(1).max(MAX_TIMER_MS).nullish().meta({
    default: DEFAULT_REFRESH_INTERVAL_MS,
    description: "How often a mirror checks for new and altered tables.",
  }),
  empty_target_on_recopy: z.boolean().nullish().meta({ default: false, description: EMPTY_TARGET_ON_RECOPY }),
  id_hash: z.enum(["fnv1a", "sha256"]).nullish().meta({
    default: "fnv1a",
    description:
      "The hash function that derives a message ID from each change. `fnv1a` is the one that mq-bridge uses.",
  }),
};

/** Returns the `consume` option of a CDC endpoint, or its default. */
export function consumeOf(config: CaptureConfig): ConsumeMode {
  return config.consume ?? (config.tables == null ? "capture_new" : "mirror");
}

/** Whether the raw options of a CDC endpoint are those of a mirror or stream the changes of `tables`, which requires a stored position. */
export function selectsChangedTables(options: Readonly<Record<string, unknown>>): boolean {
  return options["consume"] === "mirror" || (options["tables"] != null && options["consume"] !== "snapshot");
}

/** Only the key is described as NOT NULL, because the source can drop a column or its constraint at any time. */
export function describeChangedTable(name: SourceTable, info: TableInfo, dialect: Dialect): TableDescription {
  const columns = info.columns.map((column) => ({
    ...column,
    notNull: info.primaryKey?.includes(column.name) === true,
  }));
  return toDescription({ ...info, columns }, dialect, sourceTableName(name));
}

/** The input capabilities of a CDC endpoint. */
export function captureCapabilities(config: CaptureConfig): Partial<InputCapabilities> {
  const consume = consumeOf(config);
  return {
    ...changeCapabilities({ hasSnapshot: consume !== "capture_new" }),
    advances: consume !== "snapshot",
    insertsOnly: consume === "snapshot",
    oldRows: config.old_values === true,
    awaitsAcks: consume !== "capture_new",
    mirrors: consume === "mirror",
  };
}
