/** What the sinks that store documents share in addition to `CellTypes`. */
import { type ColumnType, type MessageBatch, type OpenContext, sessionKey } from "@mqb/core/plugin";
import { CellTypes } from "./cell-types.ts";
import { conventionHint } from "./convention-hint.ts";

const CELL_TYPES = sessionKey<CellTypes>("cell types");
const REPORTED_FIELDS = sessionKey<Set<string>>("fields with misfits");

/** A cell that does not have the inferred type of its column. */
export interface CellMisfit {
  readonly batch: MessageBatch;
  readonly index: number;
  readonly field: string;
  readonly type: ColumnType;
  readonly cell: string;
}

/** Returns the sink's `CellTypes`, which survive reconnects. */
export function cellTypesOf({ session }: Pick<OpenContext, "session">): CellTypes {
  return session.ensure(CELL_TYPES, () => new CellTypes());
}

/** Names the record, the column and the remedy, but not the value, which may be confidential. */
export function describeMisfit({ batch, index, field, type, cell }: CellMisfit): { reason: string; hint: string } {
  const record = batch.locate?.(index) ?? `message ${batch.id(index)}`;
  const reason = `the column "${field}" of ${record} does not fit the type ${type.kind} of its earlier values`;

  const isTime = type.kind === "date" || type.kind === "timestamp";
  const convention = conventionHint(field, cell, isTime ? "time" : "number");
  const asText = `to make the whole column text, add ?csv.text=${field} to the CSV source`;
  return { reason, hint: convention ? `${convention}; ${asText}` : asText };
}

/** Warns that a cell is stored as text, once per column. */
export function warnOfMisfit({ log, session }: Pick<OpenContext, "log" | "session">, misfit: CellMisfit): void {
  const reported = session.ensure(REPORTED_FIELDS, () => new Set());
  if (reported.has(misfit.field)) return;
  reported.add(misfit.field);

  const { reason, hint } = describeMisfit(misfit);
  log.warn(`${reason}; such values are stored as text; ${hint}`);
}
