/**
 * A mirror that copies a table again first sends a truncate event. Some targets then have no data until the copy ends, and
 * lose the data of other writers permanently, so the user must allow it.
 */
import type { OpenContext } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { changeErrors } from "../errors.ts";

/** The description of the option `empty_target_on_recopy`. */
export const EMPTY_TARGET_ON_RECOPY =
  "When a mirror must copy a table or collection again, first delete everything in its search index, ClickHouse table or MongoDB collection, including the data of other writers. Otherwise the route stops there. SQL targets do not need it.";

/**
 * Call it before the truncate event of a repeated copy.
 * @param copy `reason` is a clause, such as `its definition has changed`.
 * @throws `MQB_CHANGE_RECOPY` if the event would empty a target without the user's permission.
 */
export function checkRecopy(
  config: { readonly empty_target_on_recopy?: boolean | null | undefined },
  { routeOutput }: Pick<OpenContext, "routeOutput">,
  copy: { readonly table: string; readonly reason: string },
): void {
  if (routeOutput?.emptiesOnRecopy && !config.empty_target_on_recopy) throw changeErrors.RECOPY(copy);
}
