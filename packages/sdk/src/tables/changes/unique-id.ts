import type { OpenContext, TableDescription } from "@mqb/core/plugin";
import { errors } from "../../errors.ts";

/** The fields by which a sink identifies a row. */
export interface RowId {
  /** The option that names them, for messages. */
  readonly option: string;
  readonly fields: readonly string[];
  /** How to use the source's key instead. */
  readonly remedy: string;
  /** The sink applies change events, so deleting one row would also delete the others with its id. */
  readonly appliesChanges: boolean;
}

/**
 * Checks that the source guarantees an id to be unique. Only a change stream fails, because a copy may be meant to keep one
 * row per id.
 *
 * @returns A warning if rows may share an id, or if that is unknown for a computed field or the rows that a step selects.
 * @throws `MQB_INVALID_CONFIG` if the rows of a change stream may share an id.
 */
export function checkUniqueId(
  { option, fields, remedy, appliesChanges }: RowId,
  table: TableDescription,
  context: Pick<OpenContext, "routeInput" | "tables"> & { readonly target: string },
): string | undefined {
  const { primaryKey, uniqueKeys, name } = table;
  const keys = [primaryKey, ...(uniqueKeys ?? [])].filter((key) => key.length > 0);
  if (keys.some((key) => key.every((column) => fields.includes(column)))) return undefined;
  // A file or a query has no keys, so its user is expected to name one.
  if (keys.length === 0 && !(appliesChanges && name !== undefined)) return undefined;

  const subject = `${option} (${fields.join(", ")}) is not known to be unique in ${name ?? "the source"}`;
  const reason = `${subject}, so rows that share a value would overwrite ${appliesChanges ? "and delete " : ""}each other`;
  const hint = `create a unique index on it in the source${primaryKey.length > 0 ? `, or ${remedy}` : ""}`;

  const isComputed = (field: string): boolean =>
    table.fields?.includes(field) === true && !table.columns.some((column) => column.name === field);
  // A filter may select one value of the other key columns, such as one tenant.
  const mayBeSelected = context.tables.receives !== "all" && fields.every((field) => primaryKey.includes(field));
  const isCertain = uniqueKeys !== undefined && primaryKey.length > 0 && !mayBeSelected && !fields.some(isComputed);
  if (isCertain && appliesChanges && !context.routeInput?.insertsOnly)
    throw errors.INVALID_CONFIG({ target: context.target, reason }, { hint });
  return `${reason}; ${hint}`;
}
