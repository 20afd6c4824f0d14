// Guards for a sink that could apply change events, but inserts them because no option says otherwise. That is mq-bridge's
// default, and suits a log of events. A target that holds the current rows would silently miss their updates and deletes.

import { describeError, kindOf, type Metadata, type OpenContext } from "@mqb/core/plugin";
import { CHANGE_METADATA, type ChangeMode } from "./change-event.ts";
import { changeErrors } from "../../errors.ts";

/**
 * Whether a sink that could apply the events of its route's change stream inserts them by default.
 * @param applyChanges The sink's option `apply_changes`.
 */
export function logsChangesByDefault(
  applyChanges: boolean | null | undefined,
  mode: ChangeMode,
  { routeInput, storesDeadLetters }: Pick<OpenContext, "routeInput" | "storesDeadLetters">,
): boolean {
  const hasUpdates = routeInput?.changes === true && !routeInput.insertsOnly;
  return applyChanges == null && mode === "append" && hasUpdates && !storesDeadLetters;
}

/** The operation of a change event that concerns an existing row, or `undefined` for any other message. */
export function alteringOperation(metadata: Metadata): "update" | "delete" | undefined {
  const operation = metadata.get(CHANGE_METADATA.operation);
  return operation === "update" || operation === "delete" ? operation : undefined;
}

/**
 * Turns the rejection of an update or delete by such a sink into `MQB_CHANGE_NOT_APPENDED`, which a route never
 * drops by default. Returns any other error unchanged.
 */
export function explainUnappended(error: unknown, metadata: Metadata): unknown {
  const operation = alteringOperation(metadata);
  if (operation === undefined || kindOf(error, "retryable") !== "permanent") return error;
  return changeErrors.NOT_APPENDED({ operation, reason: describeError(error) }, { cause: error });
}
