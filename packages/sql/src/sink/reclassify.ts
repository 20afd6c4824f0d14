import { codeOf, describeError, errors as commonErrors, kindOf, type MessageBatch, MqbError } from "@mqb/sdk";
import { onlyInserts, replayErrors } from "@mqb/sdk/commands";
import { storeErrors } from "@mqb/sdk/unstable";
import type { Rejections } from "../contract/dialect.ts";
import { errors } from "../errors.ts";
import { hasChangeEvents } from "./changes/writer.ts";
import { logsChanges } from "./mode.ts";
import type { Sink } from "./table-setup.ts";

const FATAL_CODES = [
  "MQB_SQLITE_FILE_REMOVED",
  "MQB_SQL_DEFINITION",
  "MQB_SQL_MISSING_COLUMNS",
  storeErrors.NEWER.code,
  storeErrors.HEADER_LOST.code,
];

/** Returns the error to report for a failed write: an environment fault, a duplicate with its remedy, or `cause` itself. */
export function reclassify(sink: Sink, cause: unknown, batch: MessageBatch): unknown {
  const { context, target } = sink;
  if (isEnvironmentFault(sink, cause, batch)) {
    // The general hint about privileges would hide the remedy for an invalid option.
    const hint = codeOf(cause) === commonErrors.INVALID_CONFIG.code ? (cause as MqbError).hint : undefined;
    return errors.ENVIRONMENT({ target, reason: describeError(cause) }, hint ? { cause, hint } : { cause });
  }
  if (onlyInserts(context) && isDuplicate(sink, cause)) return replayErrors.MAY_OVERWRITE({ target }, { cause });
  return isDuplicateWithoutKey(sink, cause) ? suggestKey(cause as MqbError) : cause;
}

function isDuplicateWithoutKey(sink: Sink, error: unknown): boolean {
  const { config, context, mode, schemaState, managed } = sink;
  // A managed table's rows are distinct in the source, so an update would lose one.
  if (managed || config.key != null || mode === "apply" || schemaState.writes !== "columns") return false;
  // The remedy for a change event is `apply_changes`.
  return !logsChanges(config, context) && isDuplicate(sink, error);
}

function isDuplicate({ dialect }: Sink, error: unknown): boolean {
  return (
    codeOf(error) === commonErrors.REJECTED.code && dialect.rejections?.duplicate.test(describeError(error)) === true
  );
}

/** The remedy is also in the message, because an error that wraps this one has its own hint. */
function suggestKey({ code, kind, message, cause }: MqbError): MqbError {
  const hint = "set key to the columns of the unique index, as in key=id";
  return new MqbError(code, kind, `${message}; set key to update the stored row, or on_conflict=skip to keep it`, {
    cause,
    hint,
  });
}

function isEnvironmentFault(sink: Sink, error: unknown, batch: MessageBatch): boolean {
  const { config, mode, addedColumns, schemaState } = sink;
  const { rejections } = sink.dialect;
  switch (kindOf(error, "retryable")) {
    case "config":
      // The configuration worked when the sink opened. A deleted SQLite file stays fatal: reopening would hide the loss.
      return !FATAL_CODES.includes(codeOf(error) ?? "");
    case "retryable":
      // Only a reconnect keeps later batches from overtaking nacked change events.
      return mode === "apply" && hasChangeEvents(batch);
    case "permanent":
      if (!rejections) return false;
      if (addedColumns.isRequiredBy(error, rejections)) return true;
      if (config.insert_query == null && config.lookup_query == null && rejections.isFailedDefault?.(error))
        return true;
      return (
        schemaState.writes !== "columns" &&
        omitsRequiredColumn(config.insert_query ?? config.lookup_query, error, rejections)
      );
    default:
      return false;
  }
}

/** No message can supply a value for a column that the statement does not list. */
function omitsRequiredColumn(statement: string | null | undefined, error: unknown, rejections: Rejections): boolean {
  const column = rejections.missingValue.exec(describeError(error))?.[1]?.toLowerCase();
  if (column === undefined) return false;
  if (statement == null) return column !== "payload";
  return /\binto\s+[^\s(]+\s*\(/i.test(statement) && !statement.toLowerCase().split(/\W+/).includes(column);
}
