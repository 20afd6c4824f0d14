import type { OpenContext } from "@mqb/sdk";
import type { AddedColumns } from "./added-columns.ts";
import type { Halves } from "./rows/halves.ts";
import type { SchemaSetup, SchemaState } from "./schema/setup.ts";
import type { TableSchema } from "./schema/table-schema.ts";
import type { TableVersions } from "./table-versions.ts";
import type { Warnings } from "./warnings.ts";

/** The state of one table that survives reconnects. */
export interface TableState {
  readonly warnings: Warnings;
  readonly sourceTables: Set<string>;
  readonly addedColumns: AddedColumns;
  readonly schemaState: SchemaState;
  readonly halves: Halves;
}

export interface TableSetup extends Omit<SchemaSetup, "schemaState" | "mode"> {
  readonly context: OpenContext;
  readonly release: () => Promise<void>;
  /** Shared by the tables of a sink that has several. */
  readonly versions?: TableVersions | undefined;
}

/** Everything that the writers of one table share. */
export interface Sink extends TableSetup, TableState, Pick<SchemaSetup, "mode"> {
  readonly schema: TableSchema;
}
