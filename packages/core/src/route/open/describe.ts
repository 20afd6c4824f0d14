import type { ResolvedMiddleware } from "../../config/resolve.ts";
import type { OpenContext, TableContext } from "../../contract/context.ts";
import type { TableDescription } from "../../contract/table.ts";

/** Describes the tables whose rows reach one layer of a route. */
export type Describe = TableContext["describeInput"];

export const describeNothing: Describe = async () => [];

const UNKNOWN_TABLE: TableDescription = { columns: [], primaryKey: [], partial: true };

/** Returns the description of what a middleware passes on, given that of what it receives. */
export function describeAfter(
  { definition, config }: ResolvedMiddleware,
  describe: Describe | undefined,
  context: OpenContext,
): Describe | undefined {
  if (definition.preservesPayload) return describe;
  if (!definition.describe || !(describe || definition.describesUnknownInput)) return undefined;

  return async (name) => {
    const described = (await describe?.(name)) ?? [];
    const received = described.length === 0 && definition.describesUnknownInput ? [UNKNOWN_TABLE] : described;
    const results = await Promise.all(
      received.map(async (table) => await definition.describe?.(table, config, context)),
    );
    return results.every((table) => table !== undefined) ? results : [];
  };
}
