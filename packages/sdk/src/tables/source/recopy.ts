/**
 * A mirror that copies a table again first sends a truncate event. Some targets then have no data until the copy ends, and
 * lose the data of other writers permanently, so the user must allow it.
 */
import type { OpenContext } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { changeErrors } from "../../errors.ts";

/** The description of the option `empty_target_on_recopy`. */
export const EMPTY_TARGET_ON_RECOPY =
  "Allow a mirror to empty its target when it must copy a table or collection again. This deletes everything in the search index, ClickHouse table or MongoDB collection, including data that others wrote. Without it, the route stops with an error at that point. SQL targets do not need it.";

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
