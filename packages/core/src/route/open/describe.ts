import type { ResolvedMiddleware } from "../../config/resolve.ts";
import type { OpenContext, TableContext } from "../../contract/context.ts";

/** Describes the tables whose rows reach one layer of a route. */
export type Describe = TableContext["describeInput"];

export const describeNothing: Describe = async () => [];

/** Returns the description of what a middleware passes on, given that of what it receives. */
export function describeAfter(
  { definition, config }: ResolvedMiddleware,
  describe: Describe | undefined,
  context: OpenContext,
): Describe | undefined {
  if (definition.preservesPayload || !describe) return describe;
  if (!definition.describe) return undefined;

  return async (name) => {
    const received = await describe(name);
    const results = await Promise.all(
      received.map(async (table) => await definition.describe?.(table, config, context)),
    );
    return results.every((table) => table !== undefined) ? results : [];
  };
}
